using Cavra.Actors.Credentials;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Vault;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that every secret read in Vault's audit log belongs to a run. A read belongs to a run only if the run's signed evidence contains
/// the request ID that Vault generated. Any client can send any correlation ID, so that ID alone never accounts for a successful read.
/// </summary>
/// <param name="pathPrefixes">Limits the check to reads under these Vault paths. If empty, all paths are checked.</param>
/// <param name="readLogs">Passes the log files to the control after the archive has been verified.</param>
public sealed class VaultReadsControl(IReadOnlyList<string> pathPrefixes, Action<IExternalLogConsumer> readLogs) : AuditControl, IExternalLogConsumer
{
    private const int MaxListedProblems = 20;
    private static readonly TimeSpan CoverageTolerance = TimeSpan.FromHours(1);
    private readonly Dictionary<string, RecordedVaultRequest> _byRequestId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RecordedVaultRequest> _failedByLeaseId = new(StringComparer.Ordinal);
    private readonly HashSet<string> _loggedRequestIds = new(StringComparer.Ordinal);
    private readonly HashSet<string> _sessionIds = new(StringComparer.Ordinal);
    private readonly SortedSet<DateTimeOffset> _auditDisabledAt = [];
    private readonly List<string> _limitations = [];
    private ArchiveManifest? _archive;
    private VaultAuditLogReader? _log;

    /// <summary>The maximum number of reads to retain. The control fails if the logs contain more.</summary>
    public int MaxReads { get; init; } = 200_000;

    /// <inheritdoc/>
    public override string Name => "vault-reads";

    /// <inheritdoc/>
    public override string Question => "Was every Vault secret read made by a run?";

    /// <inheritdoc/>
    public override string SubjectDescription => "reads";

    /// <inheritdoc/>
    public override bool SupportsEnvironmentFilter => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limitations => _limitations;

    /// <inheritdoc/>
    public int MaxLineLength => 16 << 20;

    private VaultAuditLogReader Log => _log ??= new(entry => IsInPeriod(entry.At) && MatchesPathFilter(entry.Path), TrackAuditEntry, MaxReads);

    /// <inheritdoc/>
    public void ReadFile(string name, IEnumerable<string?> lines) => Log.ReadFile(name, lines);

    /// <inheritdoc/>
    public void ReportUnreadable(string name, string reason) => Log.ReportProblem($"{name}: {reason}");

    /// <inheritdoc/>
    public override void CompleteEvaluation(EvidenceVerificationResult archive)
    {
        base.CompleteEvaluation(archive);
        _archive = archive.Archive;
        readLogs(this);
        foreach (var problem in Log.Problems) AddUnreadEvidence(problem);
        var unmatchedFailures = 0;
        foreach (var read in Log.Reads.OrderBy(read => read.At))
        {
            if (FindRecordedRequest(read) is { } request) AddFinding(CreateMatchedFinding(read, request));
            else if (read.HasFailed) unmatchedFailures++;
            else AddFinding(CreateUnmatchedFinding(read));
        }

        if (unmatchedFailures > 0) _limitations.Add($"{unmatchedFailures} failed requests that did not match any run and did not return a secret");
        if (pathPrefixes.Count > 0) _limitations.Add("reads outside " + string.Join(", ", pathPrefixes));
        if (_archive?.Environment is { } environment) _limitations.Add($"runs in environments other than {environment}; their Vault reads are listed as exceptions");
        _limitations.Add("entries that were removed from the log or filtered out by the audit device");
        CheckLogCoverage();
    }

    private protected override void EvaluateSession(SessionAuditTrail session)
    {
        _sessionIds.Add(session.SessionId.ToString(CultureInfo.InvariantCulture));
        var ledgerHash = session.SessionEvidence.Manifest.Members.FirstOrDefault(
            member => member.Name == EvidenceMemberNames.Credentials)?.Sha256 ?? "";
        foreach (var lease in session.SessionEvidence.Leases.Where(lease => lease.Source != CredentialSource.Local))
        {
            var proof = new FindingProof(EvidenceMemberNames.Credentials, null, ledgerHash, $"step {lease.StepNumber} held lease {lease.LeaseId}");
            var request = new RecordedVaultRequest(
                session.SessionId, session.RunbookId, session.TicketId, lease.StepNumber, lease.LeasedAt ?? lease.GrantedAt, proof);
            if (lease.VaultRequestId is { } id) _byRequestId[id] = request;
            if (lease.LeasedAt is null) _failedByLeaseId[lease.LeaseId] = request;
        }

        foreach (var issuedEvent in session.SessionEvidence.Events.Where(issuedEvent => issuedEvent.EventType == EventTypes.CertificateIssued))
        {
            using var payload = JsonDocument.Parse(issuedEvent.Payload);
            if (SessionAuditTrail.GetJsonString(payload.RootElement, "vault_request_id") is not { Length: > 0 } id)
                continue;
            var proof = SessionAuditTrail.CreateEventProof(
                issuedEvent, $"Vault signed certificate {SessionAuditTrail.GetJsonString(payload.RootElement, "serial")} for this run");
            _byRequestId[id] = new(session.SessionId, session.RunbookId, session.TicketId, issuedEvent.StepNumber ?? 0, issuedEvent.CreatedAt, proof);
        }
    }

    /// <summary>Returns a field of a correlation ID such as <c>cavra run=42 step=1</c>, or null if the field is absent.</summary>
    private static string? GetCorrelationField(VaultAuditEntry read, string name) => read.CorrelationId.Split(' ') is ["cavra", .. var fields]
        ? fields.FirstOrDefault(field => field.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..]
        : null;

    private static ControlFinding CreateFinding(VaultAuditEntry read, ControlResult result, string detail) => new()
    {
        Result = result,
        Reason = $"{read.Operation} from {read.RemoteAddress}, request {read.RequestId}{detail}",
        Location = read.Path,
        TicketId = "",
        RequestedBy = read.Caller,
        OccurredAt = read.At,
    };

    private static ControlFinding CreateMatchedFinding(VaultAuditEntry read, RecordedVaultRequest request) =>
        CreateFinding(read, ControlResult.Held, $", for step {request.Step}{(read.HasFailed ? "; it failed" : "")}") with
        {
            SessionId = request.SessionId,
            RunbookId = request.RunbookId,
            TicketId = request.TicketId,
            Proofs = [request.Proof],
        };

    private ControlFinding CreateUnmatchedFinding(VaultAuditEntry read)
    {
        var claim = GetCorrelationField(read, "run") switch
        {
            null => "",
            var run when _byRequestId.TryGetValue(read.RequestId, out var other) =>
                $"; run {other.SessionId} recorded this request, but the request was sent for run {run}",
            var run when _sessionIds.Contains(run) => $"; its correlation ID refers to run {run}, but that run did not record this request",
            var run => $"; its correlation ID refers to run {run}, which is not in this archive",
        };
        return CreateFinding(read, ControlResult.Exception, claim + (read.IsResponse ? "" : "; its response is not in the log"));
    }

    private RecordedVaultRequest? FindRecordedRequest(VaultAuditEntry read)
    {
        // Workers from earlier releases send no correlation ID, so reject the match only if the ID names a different run.
        if (_byRequestId.TryGetValue(read.RequestId, out var request))
            return GetCorrelationField(read, "run") is { } run && run != request.SessionId.ToString(CultureInfo.InvariantCulture) ? null : request;
        // Vault does not return a request ID for a rejected request. Such a request exposed no secret, so matching by correlation ID is
        // sufficient.
        return read.HasFailed && GetCorrelationField(read, "lease") is { } lease ? _failedByLeaseId.GetValueOrDefault(lease) : null;
    }

    private void TrackAuditEntry(VaultAuditEntry entry)
    {
        if (_byRequestId.ContainsKey(entry.RequestId)) _loggedRequestIds.Add(entry.RequestId);
        var disablesDevice = entry is { Operation: "delete", IsResponse: false, HasFailed: false }
            && entry.Path.StartsWith("sys/audit/", StringComparison.Ordinal);
        if (disablesDevice && IsInPeriod(entry.At) && _auditDisabledAt.Count < MaxListedProblems) _auditDisabledAt.Add(entry.At);
    }

    private void CheckLogCoverage()
    {
        // If nothing could be read, the logs' coverage is unknown, and the reported problems already fail the control.
        if (Log.Period is null && Log.Problems.Count > 0) return;
        foreach (var disabledAt in _auditDisabledAt)
            AddUnreadEvidence($"an audit device was disabled at {disabledAt:yyyy-MM-dd HH:mm:ss} UTC, so reads may be missing.");
        var missing = _byRequestId.Where(r => IsInPeriod(r.Value.At) && !_loggedRequestIds.Contains(r.Key)).OrderBy(r => r.Value.At).ToList();
        foreach (var (id, request) in missing.Take(MaxListedProblems))
            AddUnreadEvidence(
                $"run {request.SessionId}: request {id} at {request.At:yyyy-MM-dd HH:mm} UTC is not in the logs. Pass the log files of every Vault "
                + "node.");
        if (missing.Count > MaxListedProblems) AddUnreadEvidence($"{missing.Count - MaxListedProblems} more Vault requests made by runs are not in the logs.");
        if (Log.Period is not var (first, last) || (_archive is not null && (last < _archive.Since || first >= _archive.Until)))
        {
            AddUnreadEvidence("the logs have no audit entry from the period that the archive covers.");
            return;
        }

        if (first > _archive?.Since + CoverageTolerance)
            _limitations.Add($"Vault reads before {first:yyyy-MM-dd HH:mm} UTC (the start of the audit log)");
        if (last < _archive?.Until - CoverageTolerance)
            _limitations.Add($"Vault reads after {last:yyyy-MM-dd HH:mm} UTC (the end of the audit log)");
    }

    private bool IsInPeriod(DateTimeOffset time) => _archive is null || (time >= _archive.Since && time < _archive.Until);

    private bool MatchesPathFilter(string path) =>
        pathPrefixes.Count == 0 || pathPrefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A Vault request as recorded in a session's evidence.</summary>
    private sealed record RecordedVaultRequest(long SessionId, string RunbookId, string TicketId, int Step, DateTimeOffset At, FindingProof Proof);
}
