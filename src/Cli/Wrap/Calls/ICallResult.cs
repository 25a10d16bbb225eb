using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>A program's result that is not in its run's output, such as the rows of a query.</summary>
internal interface ICallResult
{
    /// <summary>How the printed output differs from the real program's, or null.</summary>
    string? Damage { get; }

    string DamageAdvice { get; }

    /// <summary>Prints what the real program would have. Returns its exit code, or null if the run has no such result.</summary>
    /// <param name="run">The run as it was when the call started or joined it.</param>
    /// <param name="state">The run's final state.</param>
    Task<int?> PrintAsync(SessionView run, string state, CallOutputView view);

    /// <summary>Removes what a read has left on the server, once no retry can need it.</summary>
    Task ReleaseAsync();
}
