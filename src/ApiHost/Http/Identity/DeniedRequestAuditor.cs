using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Writes audit entries for denied requests. Each denied request from an authenticated caller gets its own entry, up to a per-minute limit.
/// Further denials, unauthenticated requests and rate-limited requests are aggregated into one entry per source and minute, so that a flood
/// of requests cannot flood the audit log.
/// </summary>
internal sealed partial class DeniedRequestAuditor(IAuditLog auditLog, TimeProvider time, ILogger<DeniedRequestAuditor> logger) : BackgroundService
{
    /// <summary>The maximum number of individual audit entries per subject and minute. Further denials are aggregated.</summary>
    public const int MaxEntriesPerMinute = 30;

    /// <summary>The maximum number of distinct sources tracked per minute. Further sources are counted together.</summary>
    public const int MaxSources = 1000;

    private const int MaxObjectLength = 200;
    private const int MaxDetailLength = 1500;
    private const string OverflowSubject = "(others)";
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMinutes(1);
    private static readonly TenantId SystemTenant = new("system");
    private readonly Lock _lock = new();
    private Dictionary<DenialSource, DenialCount> _countsBySource = [];
    private Dictionary<(TenantId, string), int> _entriesBySubject = [];

    /// <summary>
    /// The error codes for rejected votes and break-glass actions. The grains that return these errors write their own audit entries.
    /// </summary>
    private static readonly ImmutableArray<string> CodesAuditedByGrains =
        [ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.SelfConfirm, ApiError.SelfReview];

    /// <summary>Counts a request that has a missing or invalid token.</summary>
    public void RecordUnauthenticated(HttpContext context) =>
        IncrementDenialCount(
            new DenialSource(SystemTenant, "anonymous", ApiError.Unauthorized, AuthenticatedCaller.GetClientIpAddress(context)), context);

    /// <summary>Counts a request that exceeded the caller's rate limit.</summary>
    public void RecordRateLimited(HttpContext context, Actor actor) =>
        IncrementDenialCount(
            new DenialSource(actor.Tenant, actor.Subject, ApiError.RateLimited, AuthenticatedCaller.GetClientIpAddress(context)), context);

    /// <summary>
    /// Audits a request that was denied because the caller lacks a role, a service account is not currently allowed to make requests, or a
    /// webhook delivery failed sender verification. The entry is written before the error response is sent.
    /// </summary>
    public ValueTask RecordForbiddenAsync(HttpContext context, Actor actor, string? code = null, string? detail = null) =>
        WriteOrAggregateDenialAsync(context, actor, GetAuditActionAndObject(context), code ?? ApiError.Forbidden, detail);

    /// <summary>
    /// Audits a service account's rejected request to start a session. No session exists in this case to write the audit entry.
    /// </summary>
    public ValueTask RecordRejectedSessionStartAsync(HttpContext context, PlanRequest request, string? reason, Refusal refusal)
    {
        var isAlreadyAudited = ApiError.FromWire(refusal.Code).Status == StatusCodes.Status403Forbidden;
        if (isAlreadyAudited || ServiceAccount.GetAccountName(request.Actor) is null) return ValueTask.CompletedTask;
        var rules = refusal.Rules.IsDefaultOrEmpty ? "" : string.Join(", ", refusal.Rules.Select(r => r.Id)) + ": ";
        var detail = $"{rules}{refusal.Detail} Ticket {request.TicketId}{(reason is null ? "" : $": {reason}")}";
        return WriteOrAggregateDenialAsync(context, request.Actor, ("session.create", Truncate("runbook:" + request.RunbookId, MaxObjectLength)),
            refusal.Code, Truncate(detail, MaxDetailLength));
    }

    private async ValueTask WriteOrAggregateDenialAsync(
        HttpContext context, Actor actor, (string Action, string Object) target, string code, string? detail)
    {
        bool writeOwnEntry;
        lock (_lock)
        {
            var written = _entriesBySubject.GetValueOrDefault((actor.Tenant, actor.Subject));
            writeOwnEntry = written < MaxEntriesPerMinute && (written > 0 || _entriesBySubject.Count < MaxSources);
            if (writeOwnEntry) _entriesBySubject[(actor.Tenant, actor.Subject)] = written + 1;
        }

        if (!writeOwnEntry)
        {
            IncrementDenialCount(new DenialSource(actor.Tenant, actor.Subject, code, AuthenticatedCaller.GetClientIpAddress(context)), context);
            return;
        }

        var ((action, auditObject), ip, traceId) = (target, AuthenticatedCaller.GetClientIpAddress(context),
            RequestTrace.GetOrCreate(context).TraceId);
        await WriteAuditEntryAsync(new AuditEntry(time.GetUtcNow(), actor.Subject, actor.Tenant, action, auditObject, code, ip, traceId, detail));
    }

    /// <summary>
    /// Audits a 403 response that an endpoint returned to an authenticated caller, unless a grain has already audited the denial.
    /// </summary>
    public ValueTask RecordEndpointRefusalAsync(HttpContext context, Actor actor, Refusal refusal) =>
        CodesAuditedByGrains.Contains(refusal.Code) ? ValueTask.CompletedTask : RecordForbiddenAsync(context, actor, refusal.Code, refusal.Detail);

    /// <summary>Writes an audit entry for each source counted since the last flush, and resets the per-minute limits.</summary>
    public async Task FlushAggregatedEntriesAsync()
    {
        Dictionary<DenialSource, DenialCount> counts;
        lock (_lock)
        {
            (counts, _countsBySource) = (_countsBySource, []);
            _entriesBySubject = [];
        }

        var now = time.GetUtcNow();
        foreach (var (source, tally) in counts)
        {
            var detail = string.Create(CultureInfo.InvariantCulture, $"{tally.Count} request(s) within a minute; most recent: {tally.LastObject}");
            await WriteAuditEntryAsync(
                new AuditEntry(now, source.Subject, source.Tenant, "http.refused", "requests", source.Code, source.Ip, null, detail));
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(FlushInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken)) await FlushAggregatedEntriesAsync();
        }
        catch (OperationCanceledException)
        {
            await FlushAggregatedEntriesAsync();
        }
    }

    private static (string Action, string Object) GetAuditActionAndObject(HttpContext context)
    {
        var request = context.Request;
        var segments = (request.Path.Value ?? "").Split('/');
        // Audit a denied session command under the session's ID, in the same way as allowed commands.
        if (
            segments is ["", "api", "v1", "executions", var id, var verb]
            && HttpMethods.IsPost(request.Method)
            && long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var sessionId)
        )
            return ("session." + Truncate(verb, 40), $"session:{sessionId}");
        return ("http.refused", Truncate($"{request.Method} {request.Path}", MaxObjectLength));
    }

    private static string Truncate(string text, int maxLength) => text.Length <= maxLength ? text : text[..maxLength];

    private void IncrementDenialCount(DenialSource source, HttpContext context)
    {
        var lastObject = GetAuditActionAndObject(context).Object;
        lock (_lock)
        {
            if (!_countsBySource.ContainsKey(source) && _countsBySource.Count >= MaxSources)
                source = new DenialSource(SystemTenant, OverflowSubject, source.Code, null);
            _countsBySource[source] = new DenialCount(_countsBySource.TryGetValue(source, out var previous) ? previous.Count + 1 : 1, lastObject);
        }
    }

    private async Task WriteAuditEntryAsync(AuditEntry entry)
    {
        try
        {
            await auditLog.WriteEntryAsync(entry, CancellationToken.None);
        }
        catch (StoreUnavailableException e)
        {
            // The request is still denied. Log that its audit entry was lost.
            LogAuditWriteFailed(e, entry.Action, entry.Actor, entry.Outcome);
        }
    }

    private readonly record struct DenialSource(TenantId Tenant, string Subject, string Code, string? Ip);

    private readonly record struct DenialCount(long Count, string LastObject);

    [LoggerMessage(5103, LogLevel.Warning, "Failed to write the audit entry for a denied request: {Action} by {Subject}, {Outcome}")]
    private partial void LogAuditWriteFailed(Exception error, string action, string subject, string outcome);
}
