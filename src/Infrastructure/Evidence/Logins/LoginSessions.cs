namespace Cavra.Actors.Evidence.Logins;

/// <summary>Combines one host's log events into logins, each with its sudo commands and logout time.</summary>
internal sealed class LoginSessions
{
    private static readonly TimeSpan MaxSessionDelay = TimeSpan.FromMinutes(1);

    private readonly List<HostLogin> _logins = [];
    private readonly List<LoginEvent> _sessionsWithoutLogin = [];
    private readonly Dictionary<(string From, int? Port), HostLogin> _byConnection = [];
    private readonly Dictionary<string, HostLogin> _byProcess = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HostLogin> _newestByAccount = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Stack<HostLogin>> _openByAccount = new(StringComparer.Ordinal);

    /// <summary>Builds the logins from events that are sorted by time.</summary>
    public LoginSessions(IEnumerable<LoginEvent> events)
    {
        foreach (var item in events)
        {
            if (item.Message.Kind == LoginMessageKind.Login) Open(new(item.At, item.Message));
            else if (item.Message.Kind == LoginMessageKind.Sudo) AddCommand(item);
            else if (item.Message.Kind == LoginMessageKind.Logout) Close(item);
            else if (!HasLogin(item)) _sessionsWithoutLogin.Add(item);
        }

        Logins = [.. _logins.OrderBy(l => l.At)];
    }

    /// <summary>The logins, oldest first.</summary>
    public IReadOnlyList<HostLogin> Logins { get; }

    /// <summary>SSH sessions that PAM recorded but whose <c>Accepted</c> line is missing.</summary>
    public IReadOnlyList<LoginEvent> SessionsWithoutLogin => _sessionsWithoutLogin;

    private static string GetProcessKey(LoginMessage message) => message.Process.Length > 0 ? message.Process : "account " + message.Account;

    private void Open(HostLogin login)
    {
        _logins.Add(login);
        _byConnection[(login.Message.From, login.Message.Port)] = login;
        _byProcess[GetProcessKey(login.Message)] = login;
        _newestByAccount[login.Message.Account] = login;
        if (!_openByAccount.TryGetValue(login.Message.Account, out var open)) _openByAccount[login.Message.Account] = open = [];
        open.Push(login);
    }

    private void AddCommand(LoginEvent command)
    {
        if (!_openByAccount.TryGetValue(command.Message.Account, out var open)) _openByAccount[command.Message.Account] = open = [];
        while (open.TryPeek(out var last) && last.End < command.At) open.Pop();
        if (open.TryPeek(out var login))
        {
            login.Commands.Add(command);
            return;
        }

        // No login is open for this user. It may be in a deleted log file, so create a placeholder.
        open.Push(HostLogin.CreateForCommand(command));
        _logins.Add(open.Peek());
    }

    private void Close(LoginEvent logout)
    {
        var message = logout.Message;
        var login = message.Port is null
            ? _byProcess.GetValueOrDefault(GetProcessKey(message))
            : _byConnection.GetValueOrDefault((message.From, message.Port));
        if (login is { End: null } && (message.Port is not null || message.Account == login.Message.Account))
            login.End = logout.At > login.At ? logout.At : login.At;
    }

    // Match on either the process ID or the username: PAM may use a different form of the username, and a log relay may drop the process
    // ID.
    private bool HasLogin(LoginEvent session) =>
        session.At - _byProcess.GetValueOrDefault(GetProcessKey(session.Message))?.At < MaxSessionDelay
        || session.At - _newestByAccount.GetValueOrDefault(session.Message.Account)?.At < MaxSessionDelay;
}
