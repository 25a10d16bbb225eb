using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Shell;

/// <summary>One user's shell on the hosts. The server keeps its state, so this only says which step left the latest one.</summary>
/// <param name="user">Null for the login user.</param>
internal sealed class UserShell(string? user, string? home, bool isLogin)
{
    private readonly string _name = Guid.NewGuid().ToString("N");
    private (long Run, long Step)? _latest;

    internal string? User => user;

    /// <summary>Null if it is unknown, or differs between the hosts.</summary>
    internal string? Home { get; set; } = home;

    /// <summary>The directory before any queued line. Null if it is unknown, or differs between the hosts.</summary>
    internal string? Directory { get; set; }

    internal bool StopsOnError { get; private set; }

    internal CommandOfHandRequestShell ToRequest(int? status) => new()
    {
        Name = _name,
        AfterRun = _latest?.Run,
        AfterStep = _latest?.Step,
        Status = status,
        Directory = Directory,
        Home = Home,
        Login = isLogin,
    };

    internal void ContinueAfter(SessionView run, StepView step)
    {
        if (step.Shell.ChangesState)
            MoveAfter(run, step);
    }

    internal void MoveAfter(SessionView run, StepView step)
    {
        _latest = (run.SessionId, step.StepNumber);
        Directory = step.Shell.Directory is { Length: > 0 } directory ? directory : null;
        StopsOnError = step.Shell.StopsOnError;
    }

    /// <summary>Returns a copy for a line whose state must not reach the queued ones.</summary>
    internal UserShell Fork(string? directory)
    {
        var copy = (UserShell)MemberwiseClone();
        copy.Directory = directory;
        return copy;
    }
}
