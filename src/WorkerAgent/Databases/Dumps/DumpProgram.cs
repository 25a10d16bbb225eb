using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Dumps;

/// <summary>How a program in the sandbox connects to a step's database.</summary>
/// <param name="AuthorityFile">The certificates that can sign the server's, or null if it is not verified.</param>
internal sealed record DumpConnection(string Host, int Port, string Database, string User, SqlUrlOptions Options, string? AuthorityFile);

/// <summary>Why a dump would fail or be incomplete. It quotes names, but no values.</summary>
/// <param name="ExitCode">The program's own, if it has reported the problem.</param>
internal sealed record DumpProblem(string Message, int ExitCode = 1)
{
    /// <summary>Whether the rights for dumps solve it.</summary>
    internal bool NeedsRights { get; init; }
}

/// <summary>Runs the real program with options that make it read no rows. Returns null unless it reports an error.</summary>
/// <param name="readLine">Receives each line of its output.</param>
internal delegate Task<DumpProblem?> DumpTrial(IEnumerable<DumpOption> options, Action<string> readLine);

/// <summary>The part of a dump that differs between engines.</summary>
internal abstract class DumpProgram
{
    internal abstract string PasswordVariable { get; }

    /// <summary>The Debian package that has the program.</summary>
    internal abstract string Package { get; }

    /// <param name="path">The program's file on this worker.</param>
    internal abstract IEnumerable<string> ListArguments(string path, DumpCommand dump, DumpConnection connection);

    internal virtual IEnumerable<KeyValuePair<string, string>> ListVariables(DumpConnection connection) => [];

    /// <summary>Asks the real program whether the dump would fail. Returns null if it would not, or if that is unknown.</summary>
    internal abstract Task<DumpProblem?> TryAsync(DumpCommand dump, SqlSession session, DumpTrial runTrial, CancellationToken cancellationToken);

    /// <summary>Returns what the program would leave out without an error, or null.</summary>
    internal virtual Task<string?> FindOmissionAsync(DumpCommand dump, SqlSession session, CancellationToken cancellationToken) =>
        Task.FromResult<string?>(null);

    /// <summary>Returns a line about what the dump cannot guarantee, or null.</summary>
    internal virtual Task<string?> FindWarningAsync(SqlSession session, CancellationToken cancellationToken) => Task.FromResult<string?>(null);
}
