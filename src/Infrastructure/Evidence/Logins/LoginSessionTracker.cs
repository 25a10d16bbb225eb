namespace Cavra.Actors.Evidence.Logins;

/// <summary>Combines one host's log events into logins, each with its sudo commands and logout time.</summary>
internal sealed class LoginSessionTracker
{
    private static readonly TimeSpan MaxSessionDelay = TimeSpan.FromMinutes(1);

    private readonly List<HostLogin> _logins = [];
    private readonly List<LoginEvent> _sessionsWithoutLogin = [];
    private readonly Dictionary<(string From, int? Port), HostLogin> _byConnection = [];
    private readonly Dictionary<string, HostLogin> _byProcess = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HostLogin> _newestByAccount = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Stack<HostLogin>> _openByAccount = new(StringComparer.Ordinal);

    /// <summary>Builds the logins from events that are sorted by time.</summary>
    public LoginSessionTracker(IEnumerable<LoginEvent> events)
    {
        foreach (var loginEvent in events)
        {
            if (loginEvent.Message.Kind == LoginMessageKind.Login) RecordLogin(new(loginEvent.At, loginEvent.Message));
            else if (loginEvent.Message.Kind == LoginMessageKind.Sudo) RecordSudoCommand(loginEvent);
            else if (loginEvent.Message.Kind == LoginMessageKind.Logout) RecordLogout(loginEvent);
            else if (!HasMatchingLogin(loginEvent)) _sessionsWithoutLogin.Add(loginEvent);
        }

        Logins = [.. _logins.OrderBy(l => l.StartedAt)];
    }

    /// <summary>The logins, oldest first.</summary>
    public IReadOnlyList<HostLogin> Logins { get; }

    /// <summary>SSH sessions that PAM recorded but whose <c>Accepted</c> line is missing.</summary>
    public IReadOnlyList<LoginEvent> SessionsWithoutLogin => _sessionsWithoutLogin;

    private static string GetProcessKey(LoginMessage message) => message.ProcessId.Length > 0 ? message.ProcessId : "account " + message.Account;

    private void RecordLogin(HostLogin login)
    {
        _logins.Add(login);
        _byConnection[(login.Message.Origin, login.Message.Port)] = login;
        _byProcess[GetProcessKey(login.Message)] = login;
        _newestByAccount[login.Message.Account] = login;
        if (!_openByAccount.TryGetValue(login.Message.Account, out var openLogins)) _openByAccount[login.Message.Account] = openLogins = [];
        openLogins.Push(login);
    }

    private void RecordSudoCommand(LoginEvent command)
    {
        if (!_openByAccount.TryGetValue(command.Message.Account, out var openLogins)) _openByAccount[command.Message.Account] = openLogins = [];
        while (openLogins.TryPeek(out var last) && last.EndedAt < command.At) openLogins.Pop();
        if (openLogins.TryPeek(out var login))
        {
            login.Commands.Add(command);
            return;
        }

        // No login is open for this user. It may be in a deleted log file, so create a placeholder.
        openLogins.Push(HostLogin.CreateForCommand(command));
        _logins.Add(openLogins.Peek());
    }

    private void RecordLogout(LoginEvent logout)
    {
        var message = logout.Message;
        var login = message.Port is null
            ? _byProcess.GetValueOrDefault(GetProcessKey(message))
            : _byConnection.GetValueOrDefault((message.Origin, message.Port));
        if (login is { EndedAt: null } && (message.Port is not null || message.Account == login.Message.Account))
            login.EndedAt = logout.At > login.StartedAt ? logout.At : login.StartedAt;
    }

    // Match on either the process ID or the username: PAM may use a different form of the username, and a log relay may drop the process
    // ID.
    private bool HasMatchingLogin(LoginEvent session) =>
        session.At - _byProcess.GetValueOrDefault(GetProcessKey(session.Message))?.StartedAt < MaxSessionDelay
        || session.At - _newestByAccount.GetValueOrDefault(session.Message.Account)?.StartedAt < MaxSessionDelay;
}
