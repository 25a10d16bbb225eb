using Cavra.Actors.Evidence.Logins;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Hosts;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that every login in the hosts' logs came from a session. A certificate identifies its session. Any other login matches a session
/// that was running a step on that host, as that user, at that time. A command that reused the login of an earlier session is
/// added to that login. The logs come from files and from sessions that collect them.
/// </summary>
public sealed class HostLoginsControl : AuditControl, IExternalLogConsumer
{
    /// <summary>The ID of the runbook that collects logs from hosts.</summary>
    public const string LogCollectorRunbookId = "rb-host-logins";

    // Allows for network latency and clock skew between the session's and the host's records of the same login.
    private static readonly TimeSpan TimeTolerance = TimeSpan.FromSeconds(10);

    private readonly LoginLogCollector _log;
    private readonly CollectedHostLogReader _sessionLogs;
    private readonly Dictionary<string, List<(HostLog Host, HostLogin Login)>> _loginsBySerial = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _hostsWithoutLog = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _limitations = [];
    private int _matchedByTimeCount;
    private bool _isIndexed;

    /// <summary>Creates the control with no logs.</summary>
    /// <param name="now">The end of the logs. A timestamp without a year is placed in the year before this time.</param>
    /// <param name="zone">The time zone for timestamps that do not specify one.</param>
    public HostLoginsControl(DateTimeOffset now, TimeZoneInfo zone)
    {
        _log = new(now, zone);
        _sessionLogs = new(_log, TimeTolerance);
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
    public override string SubjectDescription => "logins";

    // A session in any environment can log in to a host, so filtering by environment is not possible.
    /// <inheritdoc/>
    public override bool SupportsEnvironmentFilter => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limitations => _limitations;

    /// <inheritdoc/>
    public int MaxLineLength => 256 << 10;

    /// <summary>Whether any log was provided, even an unreadable one.</summary>
    public bool HasLogs => _log.Hosts.Count > 0 || _log.Problems.Any() || _sessionLogs.FailedHostMessages.Any();

    public void ReadLogLine(string line) => _log.ReadLines("log", [line]);

    /// <inheritdoc/>
    public void ReadFile(string name, IEnumerable<string?> lines) => _log.ReadLines(name, lines);

    /// <inheritdoc/>
    public void ReportUnreadable(string name, string reason) => _log.ReportProblem($"{name}: {reason}");

    /// <summary>Reads the host logs in the output of a <see cref="LogCollectorRunbookId"/> session.</summary>
    public void ReadCollectedLogs(VerifiedSessionEvidence session) => _sessionLogs.ReadSessionOutput(session);

    /// <inheritdoc/>
    public override void CompleteEvaluation(EvidenceVerificationResult archive)
    {
        base.CompleteEvaluation(archive);
        foreach (var problem in _log.Problems.Where(p => p.At is not { } at || IsInArchivePeriod(at, archive) || at > ReadAt))
            AddUnreadEvidence(problem.Text);
        foreach (var problem in _sessionLogs.FailedHostMessages) AddUnreadEvidence(problem);
        foreach (var host in _log.Hosts.OrderBy(h => h.Name, StringComparer.OrdinalIgnoreCase))
        {
            AddLogins(host, archive);
            AddCoverageLimitations(host, archive);
        }

        if (_hostsWithoutLog.Count > 0)
            _limitations.Add(
                $"{_hostsWithoutLog.Count} hosts that were used by runs but for which no log was provided: {string.Join(", ", _hostsWithoutLog)}");
        _limitations.Add("hosts that appear in neither a run nor a log, and entries that were removed from a host's log");
        if (_matchedByTimeCount > 0)
            _limitations.Add(
                $"the origin of {_matchedByTimeCount} logins that could be matched to a run only by time, user and host; use SSH certificates "
                + "for an exact match");
        if (_log.HasLocalTimes) _limitations.Add("the time zone of timestamps that have no UTC offset (the --zone value or UTC was assumed)");
    }

    private protected override void EvaluateSession(SessionAuditTrail session)
    {
        if (!_isIndexed) IndexCertificates();
        foreach (var issuedEvent in session.SessionEvidence.Events.Where(e => e.EventType == EventTypes.CertificateIssued))
            MatchLoginsByCertificate(session, issuedEvent);
        var steps = SessionAuditTrail.GetJsonArray(SessionAuditTrail.GetJsonProperty(session.SessionEvidence.Policy, "plan"), "steps")
            .ToDictionary(s => s.GetProperty("number").GetInt32());
        foreach (var command in session.Commands)
        {
            if (!steps.TryGetValue(command.Step, out var step))
                continue;
            var until = GetCommandEndTime(session.SessionEvidence.Events, command);
            var claims = ReusedLoginClaim.ReadForCommand(session, command, TimeTolerance);
            // A command that reused a login did not log in again, unless it also ran a preview or collected artifacts.
            var mayLogInAgain = SessionAuditTrail.GetJsonArray(step, "keep").Any()
                || SessionAuditTrail.GetJsonProperty(step, "preview").ValueKind == JsonValueKind.Object;
            foreach (var host in SessionAuditTrail.GetJsonArray(step, "hosts"))
            {
                var claim = claims.GetValueOrDefault(SessionAuditTrail.GetJsonString(host, "name"));
                var isJumpHost = false;
                for (var hop = host; hop.ValueKind == JsonValueKind.Object; hop = SessionAuditTrail.GetJsonProperty(hop, "jump"))
                {
                    if (claim is not null) MatchReusedLogin(session, command, hop, until, claim, isJumpHost);
                    if (claim is null || mayLogInAgain) MatchLoginsByTime(session, command, hop, until);
                    isJumpHost = true;
                }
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
                if (!_loginsBySerial.TryGetValue(login.Message.Serial, out var logins)) _loginsBySerial[login.Message.Serial] = logins = [];
                logins.Add((host, login));
            }
        }
    }

    private void AddLogins(HostLog host, EvidenceVerificationResult archive)
    {
        var sharedLogins = host.Sessions.Logins.Where(login => login.Reuses.Count > 0).ToList();
        foreach (var login in host.Sessions.Logins.SelectMany(login => SplitOffLaterCommands(login, sharedLogins)).OrderBy(l => l.StartedAt))
        {
            if (IsInArchivePeriod(login.StartedAt, archive) || login.Reuses.Count > 0 || login.Commands.Exists(c => IsInArchivePeriod(c.At, archive)))
                AddFinding(CreateFinding(host, login));
            else if (login.MatchedSession is null && login.StartedAt > ReadAt + TimeTolerance)
                AddUnreadEvidence($"{DescribeLogin(host, login.StartedAt, login.Message)} is dated in the future. Specify the log's time zone with --zone, or correct the host's clock.");
        }

        foreach (var (openedAt, pamSession) in host.Sessions.SessionsWithoutLogin.Where(s => IsInArchivePeriod(s.At, archive)))
            AddUnreadEvidence(
                $"{DescribeLogin(host, openedAt, pamSession)} has no matching 'Accepted' line from sshd. Set sshd's LogLevel to INFO and pass all of the host's logs.");
    }

    private static string DescribeLogin(HostLog host, DateTimeOffset loginTime, LoginMessage login) =>
        $"{host.Name}: login by {login.Account} at {loginTime:yyyy-MM-dd HH:mm:ss} UTC";

    // If the log has no logout for a session's login, do not attribute every later sudo command by that user to the login.
    private static IEnumerable<HostLogin> SplitOffLaterCommands(HostLogin login, List<HostLogin> sharedLogins)
    {
        if (login.EndedAt is not null || (login.MatchedSession is null && login.Reuses.Count == 0))
            return [login];
        var duration = login.MatchedSession is { Run: var run } ? run.SessionEvidence.Events[^1].CreatedAt - run.RequestedAt : TimeSpan.Zero;
        var latestEnd = login.Reuses.Select(reuse => reuse.Until).Append(login.StartedAt + duration).Max() + TimeTolerance;
        var later = login.Commands.FindAll(c => c.At > latestEnd);
        login.Commands.RemoveAll(c => c.At > latestEnd);
        return [login, .. later.Where(command => !TryAddToSharedLogin(command, sharedLogins)).Select(HostLogin.CreateForCommand)];
    }

    // A sudo command is first assigned to the user's newest login, but it may have run over an older login that was being reused.
    private static bool TryAddToSharedLogin(LoginEvent command, List<HostLogin> sharedLogins)
    {
        var owner = sharedLogins.Find(login => login.Message.Account == command.Message.Account
            && login.Reuses.Exists(reuse => command.At >= reuse.From - TimeTolerance && command.At <= reuse.Until + TimeTolerance));
        owner?.Commands.Add(command);
        return owner is not null;
    }

    private static DateTimeOffset GetCommandEndTime(IReadOnlyList<StoredEvent> events, SentCommand command) => events
        .Where(e => e.EventId > command.Event.EventId && (EventTypes.IsTerminalEvent(e.EventType) || (e.StepNumber == command.Step
            && e.EventType is EventTypes.StepCompleted or EventTypes.StepFailed or EventTypes.RollbackCompleted)))
        .Select(e => e.CreatedAt).FirstOrDefault(events[^1].CreatedAt);

    private void MatchLoginsByCertificate(SessionAuditTrail session, StoredEvent issuedEvent)
    {
        using var payload = JsonDocument.Parse(issuedEvent.Payload);
        foreach (var (host, login) in _loginsBySerial.GetValueOrDefault(SessionAuditTrail.GetJsonString(payload.RootElement, "serial")) ?? [])
        {
            login.MatchedSession = (session,
                SessionAuditTrail.CreateEventProof(issuedEvent, $"certificate {login.Message.Serial} was signed for this run"));
            host.ClockOffset = login.StartedAt - issuedEvent.CreatedAt;
        }
    }

    private void MatchLoginsByTime(SessionAuditTrail session, SentCommand command, JsonElement host, DateTimeOffset until)
    {
        var from = command.Event.CreatedAt;
        foreach (var login in FindKeyLogins(host, from - TimeTolerance, until + TimeTolerance))
        {
            var distance = login.StartedAt < from ? from - login.StartedAt : login.StartedAt > until ? login.StartedAt - until : TimeSpan.Zero;
            if (login.MatchedSession is null) _matchedByTimeCount++;
            else if (login.MatchDistance <= distance) continue;
            var summary = $"step {command.Step} ran on {SessionAuditTrail.GetJsonString(host, "name")} as {login.Message.Account} at that time";
            (login.MatchedSession, login.MatchDistance) = ((session, SessionAuditTrail.CreateEventProof(command.Event, summary)), distance);
        }
    }

    /// <summary>Adds the command to the one login that best matches the worker's report. That login must still have been open.</summary>
    private void MatchReusedLogin(
        SessionAuditTrail session, SentCommand command, JsonElement host, DateTimeOffset until, ReusedLoginClaim claim, bool isJumpHost)
    {
        // The session that logged in may have reached the jump host in an earlier step.
        var from = claim.LoggedInAt - TimeTolerance - (isJumpHost ? SharedLoginReport.MaxLifetime : TimeSpan.Zero);
        var login = FindKeyLogins(host, from, claim.LoggedInAt + TimeTolerance)
            .Where(candidate => candidate.Message.Kind == LoginMessageKind.Login && !(candidate.EndedAt < command.Event.CreatedAt - TimeTolerance))
            .MinBy(candidate => (candidate.MatchedSession?.Run.SessionId != claim.OpenedBy, (candidate.StartedAt - claim.LoggedInAt).Duration()));
        var summary = $"run {session.SessionId}, step {command.Step} reused the login of run {claim.OpenedBy}";
        login?.Reuses.Add(new(session, SessionAuditTrail.CreateEventProof(claim.Event, summary), command.Event.CreatedAt, until));
    }

    /// <summary>Returns the logins that a session could have made with the host's stored key, and notes if the host has no log.</summary>
    private IEnumerable<HostLogin> FindKeyLogins(JsonElement host, DateTimeOffset from, DateTimeOffset until)
    {
        var (name, account) = (SessionAuditTrail.GetJsonString(host, "name"), SessionAuditTrail.GetJsonString(host, "user"));
        var logs = _log.FindHostLogs(name, SessionAuditTrail.GetJsonString(host, "address")).ToList();
        if (logs.Count == 0) _hostsWithoutLog.Add(name);
        // On a host where sessions log in with certificates, a login without one cannot come from a session.
        if (SessionAuditTrail.GetJsonProperty(host, "certificate").ValueKind == JsonValueKind.True) return [];
        return logs.SelectMany(log => log.FindLogins(from, until)).Where(login =>
            login.Message.CertificateKeyId.Length == 0 && login.Message.Account == account
            && login.Message is not { Kind: LoginMessageKind.Login, UsesKey: false });
    }

    private static bool IsInArchivePeriod(DateTimeOffset time, EvidenceVerificationResult archive) =>
        archive.Archive is not { } range || (time >= range.Since && time < range.Until);

    private static ControlFinding CreateFinding(HostLog host, HostLogin login)
    {
        var message = login.Message;
        var description = new StringBuilder($"from {message.Origin}");
        if (message.Description.Length > 0) description.Append(" by ").Append(message.Description);
        description.Append(login.EndedAt is { } end ? $", for {FormatDuration(end - login.StartedAt)}" : ", no logout recorded");
        var uses = login.Reuses.OrderBy(reuse => reuse.Until).Select(reuse => (reuse.Run, reuse.Proof)).ToList();
        if (login.MatchedSession is { } opener) uses.Insert(0, opener);
        var run = uses.Count > 0 ? uses[0].Run : null;
        ImmutableArray<long> sharingIds = [.. uses.Select(use => use.Run.SessionId).Distinct()];
        if (sharingIds.Length > 1) description.Append("; shared by runs ").AppendJoin(", ", sharingIds);
        if (login.MatchedSession is null && message.CertificateKeyId.Length > 0)
            description.Append("; certificate: ").Append(message.CertificateKeyId);
        foreach (var command in login.Commands) description.Append("; ").Append(command.Message.Description);
        return new()
        {
            Result = run is null ? ControlResult.Exception : ControlResult.Held,
            Reason = description.ToString(),
            SessionId = run?.SessionId,
            SharingSessionIds = sharingIds.Length > 1 ? sharingIds : [],
            RunbookId = run?.RunbookId ?? "",
            TicketId = run?.TicketId ?? "",
            Location = host.Name,
            RequestedBy = message.Account,
            OccurredAt = login.StartedAt,
            Proofs = [.. uses.Select(use => use.Proof)],
        };
    }

    private static string FormatDuration(TimeSpan duration) =>
        duration < TimeSpan.FromMinutes(1)
            ? $"{duration.TotalSeconds:0} s"
            : duration < TimeSpan.FromHours(1) ? $"{duration.TotalMinutes:0} min" : $"{duration.TotalHours:0.0} h";

    private void AddCoverageLimitations(HostLog host, EvidenceVerificationResult archive)
    {
        if (archive.Archive is { } range)
        {
            if (host.FirstLineTime > range.Since + TimeSpan.FromHours(1)) _limitations.Add(
                $"logins to {host.Name} before {host.FirstLineTime:yyyy-MM-dd HH:mm} UTC (the start of its log)");
            if (host.LastLineTime < range.Until - TimeSpan.FromHours(1)) _limitations.Add(
                $"logins to {host.Name} after {host.LastLineTime:yyyy-MM-dd HH:mm} UTC (the end of its log)");
        }

        if (host.ClockOffset is { } clockOffset && clockOffset.Duration() > TimeTolerance)
            _limitations.Add($"exact times on {host.Name}: its clock is {FormatDuration(clockOffset.Duration())} {(clockOffset > TimeSpan.Zero ? "ahead" : "behind")}");
    }
}
