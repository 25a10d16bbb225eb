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
public sealed class VaultReads(IReadOnlyList<string> pathPrefixes, Action<ILogConsumer> readLogs) : Control, ILogConsumer
{
    private const int MaxListedProblems = 20;
    private static readonly TimeSpan CoverageTolerance = TimeSpan.FromHours(1);
    private readonly Dictionary<string, RecordedRequest> _byRequestId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RecordedRequest> _failedByLeaseId = new(StringComparer.Ordinal);
    private readonly HashSet<string> _loggedRequestIds = new(StringComparer.Ordinal);
    private readonly HashSet<string> _runIds = new(StringComparer.Ordinal);
    private readonly SortedSet<DateTimeOffset> _auditDisabledAt = [];
    private readonly List<string> _limits = [];
    private ArchiveManifest? _archive;
    private VaultAuditLog? _log;

    /// <summary>The maximum number of reads to retain. The control fails if the logs contain more.</summary>
    public int MaxReads { get; init; } = 200_000;

    /// <inheritdoc/>
    public override string Name => "vault-reads";

    /// <inheritdoc/>
    public override string Question => "Did every read of a Vault secret belong to a run?";

    /// <inheritdoc/>
    public override string Things => "reads";

    /// <inheritdoc/>
    public override bool IsOfRuns => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limits => _limits;

    /// <inheritdoc/>
    public int MaxLineLength => 16 << 20;

    private VaultAuditLog Log => _log ??= new(entry => IsInPeriod(entry.At) && IsSelected(entry.Path), Observe, MaxReads);

    /// <inheritdoc/>
    public void ReadFile(string name, IEnumerable<string?> lines) => Log.Read(name, lines);

    /// <inheritdoc/>
    public void ReportUnreadable(string name, string reason) => Log.Report($"{name}: {reason}");

    /// <inheritdoc/>
    public override void End(CheckResult archive)
    {
        base.End(archive);
        _archive = archive.Archive;
        readLogs(this);
        foreach (var problem in Log.Problems) AddUnread(problem);
        var refusedWithoutRun = 0;
        foreach (var read in Log.Reads.OrderBy(read => read.At))
        {
            if (FindRequest(read) is { } request) Add(DescribeExplained(read, request));
            else if (read.HasFailed) refusedWithoutRun++;
            else Add(DescribeUnexplained(read));
        }

        if (refusedWithoutRun > 0) _limits.Add($"{refusedWithoutRun} requests from outside any run, which failed and returned no secret");
        if (pathPrefixes.Count > 0) _limits.Add("reads outside " + string.Join(", ", pathPrefixes));
        if (_archive?.Environment is { } only) _limits.Add($"runs outside {only}; their reads are listed as exceptions");
        _limits.Add("entries that were removed from the log or filtered out by the audit device");
        CheckCoverage();
    }

    private protected override void Judge(RunStory run)
    {
        _runIds.Add(run.SessionId.ToString(CultureInfo.InvariantCulture));
        var ledgerHash = run.Record.Manifest.Members.FirstOrDefault(member => member.Name == MemberNames.Credentials)?.Sha256 ?? "";
        foreach (var lease in run.Record.Leases.Where(lease => lease.Source != CredentialSource.Local))
        {
            var proof = new Proof(MemberNames.Credentials, null, ledgerHash, $"step {lease.StepNumber} held lease {lease.LeaseId}");
            var request = new RecordedRequest(run.SessionId, run.RunbookId, run.TicketId, lease.StepNumber, lease.LeasedAt ?? lease.GrantedAt, proof);
            if (lease.VaultRequestId is { } id) _byRequestId[id] = request;
            if (lease.LeasedAt is null) _failedByLeaseId[lease.LeaseId] = request;
        }

        foreach (var stored in run.Record.Events.Where(stored => stored.EventType == EventTypes.CertificateIssued))
        {
            using var payload = JsonDocument.Parse(stored.Payload);
            if (RunStory.Text(payload.RootElement, "vault_request_id") is not { Length: > 0 } id) continue;
            var proof = RunStory.Proof(stored, $"Vault signed certificate {RunStory.Text(payload.RootElement, "serial")} for this run");
            _byRequestId[id] = new(run.SessionId, run.RunbookId, run.TicketId, stored.StepNumber ?? 0, stored.CreatedAt, proof);
        }
    }

    /// <summary>Returns a field of a correlation ID such as <c>cavra run=42 step=1</c>, or null if the field is absent.</summary>
    private static string? GetCorrelationField(VaultAuditEntry read, string name) => read.CorrelationId.Split(' ') is ["cavra", .. var fields]
        ? fields.FirstOrDefault(field => field.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..]
        : null;

    private static ControlAnswer CreateAnswer(VaultAuditEntry read, ControlResult result, string why) => new()
    {
        Result = result,
        Why = $"{read.Operation} from {read.RemoteAddress}, request {read.RequestId}{why}",
        Place = read.Path,
        TicketId = "",
        RequestedBy = read.Caller,
        At = read.At,
    };

    private static ControlAnswer DescribeExplained(VaultAuditEntry read, RecordedRequest request) =>
        CreateAnswer(read, ControlResult.Held, $", for step {request.Step}{(read.HasFailed ? "; it failed" : "")}") with
        {
            SessionId = request.RunId,
            RunbookId = request.RunbookId,
            TicketId = request.TicketId,
            Proofs = [request.Proof],
        };

    private ControlAnswer DescribeUnexplained(VaultAuditEntry read)
    {
        var claim = GetCorrelationField(read, "run") switch
        {
            null => "",
            var run when _byRequestId.TryGetValue(read.RequestId, out var other) =>
                $"; run {other.RunId} recorded this request, but the request was sent for run {run}",
            var run when _runIds.Contains(run) => $"; its correlation ID refers to run {run}, but that run did not record this request",
            var run => $"; its correlation ID refers to run {run}, which is not in this archive",
        };
        return CreateAnswer(read, ControlResult.Exception, claim + (read.IsResponse ? "" : "; its response is not in the log"));
    }

    private RecordedRequest? FindRequest(VaultAuditEntry read)
    {
        // Workers from earlier releases send no correlation ID, so reject the match only if the ID names a different run.
        if (_byRequestId.TryGetValue(read.RequestId, out var request))
            return GetCorrelationField(read, "run") is { } run && run != request.RunId.ToString(CultureInfo.InvariantCulture) ? null : request;
        // Vault does not return a request ID for a rejected request. Such a request exposed no secret, so matching by correlation ID is
        // sufficient.
        return read.HasFailed && GetCorrelationField(read, "lease") is { } lease ? _failedByLeaseId.GetValueOrDefault(lease) : null;
    }

    private void Observe(VaultAuditEntry entry)
    {
        if (_byRequestId.ContainsKey(entry.RequestId)) _loggedRequestIds.Add(entry.RequestId);
        var disablesDevice = entry is { Operation: "delete", IsResponse: false, HasFailed: false }
            && entry.Path.StartsWith("sys/audit/", StringComparison.Ordinal);
        if (disablesDevice && IsInPeriod(entry.At) && _auditDisabledAt.Count < MaxListedProblems) _auditDisabledAt.Add(entry.At);
    }

    private void CheckCoverage()
    {
        // If nothing could be read, the logs' coverage is unknown, and the reported problems already fail the control.
        if (Log.Period is null && Log.Problems.Count > 0) return;
        foreach (var at in _auditDisabledAt) AddUnread($"an audit device was disabled at {at:yyyy-MM-dd HH:mm:ss} UTC, so reads may be missing.");
        var missing = _byRequestId.Where(r => IsInPeriod(r.Value.At) && !_loggedRequestIds.Contains(r.Key)).OrderBy(r => r.Value.At).ToList();
        foreach (var (id, request) in missing.Take(MaxListedProblems))
            AddUnread($"run {request.RunId}: request {id} at {request.At:yyyy-MM-dd HH:mm} UTC is not in the logs. Pass the log files of every Vault "
                + "node.");
        if (missing.Count > MaxListedProblems) AddUnread($"{missing.Count - MaxListedProblems} more requests from runs are not in the logs.");
        if (Log.Period is not var (first, last) || (_archive is not null && (last < _archive.Since || first >= _archive.Until)))
        {
            AddUnread("the logs have no audit entry from the period that the archive covers.");
            return;
        }

        if (first > _archive?.Since + CoverageTolerance) _limits.Add($"Vault before {first:yyyy-MM-dd HH:mm} UTC, when its log starts");
        if (last < _archive?.Until - CoverageTolerance) _limits.Add($"Vault after {last:yyyy-MM-dd HH:mm} UTC, when its log ends");
    }

    private bool IsInPeriod(DateTimeOffset at) => _archive is null || (at >= _archive.Since && at < _archive.Until);

    private bool IsSelected(string path) => pathPrefixes.Count == 0 || pathPrefixes.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A Vault request as recorded in a session's evidence.</summary>
    private sealed record RecordedRequest(long RunId, string RunbookId, string TicketId, int Step, DateTimeOffset At, Proof Proof);
}
