using Cavra.Actors.Evidence.Logins;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that every login in the hosts' logs came from a session. A certificate identifies its session. Any other login matches a session
/// that was running a step on that host, as that user, at that time. The logs come from files and from sessions that collect them.
/// </summary>
public sealed class HostLogins : Control, ILogConsumer
{
    /// <summary>The ID of the runbook that collects logs from hosts.</summary>
    public const string ReadingRunbook = "rb-host-logins";

    // Allows for network latency and clock skew between the session's and the host's records of the same login.
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(10);

    private readonly LoginLog _log;
    private readonly RunLogReader _runLogs;
    private readonly Dictionary<string, List<(HostLog Host, HostLogin Login)>> _bySerial = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _withoutLog = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _limits = [];
    private int _byTime;
    private bool _isIndexed;

    /// <summary>Creates the control with no logs.</summary>
    /// <param name="now">The end of the logs. A timestamp without a year is placed in the year before this time.</param>
    /// <param name="zone">The time zone for timestamps that do not specify one.</param>
    public HostLogins(DateTimeOffset now, TimeZoneInfo zone)
    {
        _log = new(now, zone);
        _runLogs = new(_log, Slack);
    }

    /// <summary>
    /// When the logs were read. A login dated later has a wrong timestamp and is reported, because it may belong to the audited period.
    /// </summary>
    public DateTimeOffset? ReadAt { get; init; }

    /// <inheritdoc/>
    public override string Name => "host-logins";

    /// <inheritdoc/>
    public override string Question => "Did every host login come from a run?";

    /// <inheritdoc/>
    public override string Things => "logins";

    // A session in any environment can log in to a host, so filtering by environment is not possible.
    /// <inheritdoc/>
    public override bool IsOfRuns => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limits => _limits;

    /// <inheritdoc/>
    public int MaxLineLength => 256 << 10;

    /// <summary>Whether any log was provided, even an unreadable one.</summary>
    public bool HasLogs => _log.Hosts.Count > 0 || _log.Problems.Any() || _runLogs.FailedHosts.Any();

    public void Read(string line) => _log.Read("log", [line]);

    /// <inheritdoc/>
    public void ReadFile(string name, IEnumerable<string?> lines) => _log.Read(name, lines);

    /// <inheritdoc/>
    public void ReportUnreadable(string name, string reason) => _log.Report($"{name}: {reason}");

    /// <summary>Reads the host logs in the output of a <see cref="ReadingRunbook"/> session.</summary>
    public void Read(RunRecord run) => _runLogs.Read(run);

    /// <inheritdoc/>
    public override void End(CheckResult archive)
    {
        base.End(archive);
        foreach (var problem in _log.Problems.Where(p => p.At is not { } at || IsWithin(at, archive) || at > ReadAt)) AddUnread(problem.Text);
        foreach (var problem in _runLogs.FailedHosts) AddUnread(problem);
        foreach (var host in _log.Hosts.OrderBy(h => h.Name, StringComparer.OrdinalIgnoreCase))
        {
            AddLogins(host, archive);
            Limit(host, archive);
        }

        if (_withoutLog.Count > 0)
            _limits.Add($"{_withoutLog.Count} hosts that were used by runs but have no log in the input: {string.Join(", ", _withoutLog)}");
        _limits.Add("hosts that appear in neither a run nor a log, and entries that were removed from a host's log");
        if (_byTime > 0)
            _limits.Add($"the origin of {_byTime} logins that could be matched to a run only by time, user and host; use SSH certificates "
                + "for an exact match");
        if (_log.HasLocalTimes) _limits.Add("the time zone of log lines that do not include one (the specified zone or UTC was assumed)");
    }

    private protected override void Judge(RunStory run)
    {
        if (!_isIndexed) IndexCertificates();
        foreach (var stored in run.Record.Events.Where(e => e.EventType == EventTypes.CertificateIssued)) Certified(run, stored);
        var steps = RunStory.Items(RunStory.Member(run.Record.Policy, "plan"), "steps").ToDictionary(s => s.GetProperty("number").GetInt32());
        foreach (var command in run.Commands)
        {
            if (!steps.TryGetValue(command.Step, out var step)) continue;
            var until = EndOf(run.Record.Events, command);
            foreach (var host in RunStory.Items(step, "hosts"))
            {
                for (var way = host; way.ValueKind == JsonValueKind.Object; way = RunStory.Member(way, "jump")) Acted(run, command, way, until);
            }
        }
    }

    private void IndexCertificates()
    {
        _isIndexed = true;
        foreach (var host in _log.Hosts)
        {
            foreach (var login in host.Sessions.Logins.Where(l => l.Message.Serial.Length > 0))
            {
                if (!_bySerial.TryGetValue(login.Message.Serial, out var same)) _bySerial[login.Message.Serial] = same = [];
                same.Add((host, login));
            }
        }
    }

    private void AddLogins(HostLog host, CheckResult archive)
    {
        foreach (var login in host.Sessions.Logins.SelectMany(SplitOffLaterCommands).OrderBy(l => l.At))
        {
            if (IsWithin(login.At, archive) || login.Commands.Exists(c => IsWithin(c.At, archive))) Add(Answer(host, login));
            else if (login.Cause is null && login.At > ReadAt + Slack)
                AddUnread($"{Describe(host, login.At, login.Message)} is dated in the future. Pass the log's --zone, or correct the host's clock.");
        }

        foreach (var (at, session) in host.Sessions.SessionsWithoutLogin.Where(s => IsWithin(s.At, archive)))
            AddUnread($"{Describe(host, at, session)} has no Accepted line. Set sshd's LogLevel to INFO and pass all of the host's logs.");
    }

    private static string Describe(HostLog host, DateTimeOffset at, LoginMessage login) =>
        $"{host.Name}: login by {login.Account} at {at:yyyy-MM-dd HH:mm:ss} UTC";

    // If the log has no logout for a session's login, do not attribute every later sudo command by that user to the login.
    private static IEnumerable<HostLogin> SplitOffLaterCommands(HostLogin login)
    {
        if (login is not { End: null, Cause.Run: { } run }) return [login];
        var latestEnd = login.At + (run.Record.Events[^1].CreatedAt - run.At) + Slack;
        var later = login.Commands.FindAll(c => c.At > latestEnd);
        login.Commands.RemoveAll(c => c.At > latestEnd);
        return [login, .. later.Select(HostLogin.CreateForCommand)];
    }

    private static DateTimeOffset EndOf(IReadOnlyList<StoredEvent> events, SentCommand command) => events
        .Where(e => e.EventId > command.Event.EventId && (EventTypes.IsFinal(e.EventType) || (e.StepNumber == command.Step
            && e.EventType is EventTypes.StepCompleted or EventTypes.StepFailed or EventTypes.RollbackCompleted)))
        .Select(e => e.CreatedAt).FirstOrDefault(events[^1].CreatedAt);

    private void Certified(RunStory run, StoredEvent stored)
    {
        using var payload = JsonDocument.Parse(stored.Payload);
        foreach (var (host, login) in _bySerial.GetValueOrDefault(RunStory.Text(payload.RootElement, "serial")) ?? [])
        {
            login.Cause = (run, RunStory.Proof(stored, $"certificate {login.Message.Serial} was signed for this run"));
            host.Ahead = login.At - stored.CreatedAt;
        }
    }

    private void Acted(RunStory run, SentCommand command, JsonElement host, DateTimeOffset until)
    {
        var (name, account) = (RunStory.Text(host, "name"), RunStory.Text(host, "user"));
        var logs = _log.FindHosts(name, RunStory.Text(host, "address")).ToList();
        if (logs.Count == 0) _withoutLog.Add(name);
        // On a host where sessions log in with certificates, a login without one cannot come from a session.
        if (RunStory.Member(host, "certificate").ValueKind == JsonValueKind.True) return;
        foreach (var login in logs.SelectMany(l => l.FindLogins(command.Event.CreatedAt - Slack, until + Slack)))
        {
            if (login.Cause is not null || login.Message.Certificate.Length > 0 || login.Message.Account != account) continue;
            if (login.Message is { Kind: LoginMessageKind.Login, UsesKey: false }) continue;
            login.Cause = (run, RunStory.Proof(command.Event, $"step {command.Step} ran on {name} as {account} at that time"));
            _byTime++;
        }
    }

    private static bool IsWithin(DateTimeOffset at, CheckResult archive) =>
        archive.Archive is not { } range || (at >= range.Since && at < range.Until);

    private static ControlAnswer Answer(HostLog host, HostLogin login)
    {
        var message = login.Message;
        var words = new StringBuilder($"from {message.From}");
        if (message.Description.Length > 0) words.Append(" by ").Append(message.Description);
        words.Append(login.End is { } end ? $", for {Length(end - login.At)}" : ", no logout recorded");
        if (login.Cause is null && message.Certificate.Length > 0) words.Append("; certificate: ").Append(message.Certificate);
        foreach (var command in login.Commands) words.Append("; ").Append(command.Message.Description);
        return new()
        {
            Result = login.Cause is null ? ControlResult.Exception : ControlResult.Held,
            Why = words.ToString(),
            SessionId = login.Cause?.Run.SessionId,
            RunbookId = login.Cause?.Run.RunbookId ?? "",
            TicketId = login.Cause?.Run.TicketId ?? "",
            Place = host.Name,
            RequestedBy = message.Account,
            At = login.At,
            Proofs = login.Cause is { } cause ? [cause.Proof] : [],
        };
    }

    private static string Length(TimeSpan time) =>
        time < TimeSpan.FromMinutes(1) ? $"{time.TotalSeconds:0} s" : time < TimeSpan.FromHours(1) ? $"{time.TotalMinutes:0} min" : $"{time.TotalHours:0.0} h";

    private void Limit(HostLog host, CheckResult archive)
    {
        if (archive.Archive is { } range)
        {
            if (host.First > range.Since + TimeSpan.FromHours(1)) _limits.Add(
                $"{host.Name} before {host.First:yyyy-MM-dd HH:mm} UTC, when its log starts");
            if (host.Last < range.Until - TimeSpan.FromHours(1)) _limits.Add(
                $"{host.Name} after {host.Last:yyyy-MM-dd HH:mm} UTC, when its log ends");
        }

        if (host.Ahead is { } ahead && ahead.Duration() > Slack)
            _limits.Add($"exact times on {host.Name}: its clock is {Length(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead" : "behind")}");
    }
}
