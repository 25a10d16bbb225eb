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
internal sealed partial class EdgeAudit(IAuditLog log, TimeProvider time, ILogger<EdgeAudit> logger) : BackgroundService
{
    /// <summary>The maximum number of individual audit entries per subject and minute. Further denials are aggregated.</summary>
    public const int RowsPerMinute = 30;

    /// <summary>The maximum number of distinct sources tracked per minute. Further sources are counted together.</summary>
    public const int MaxSources = 1000;

    private const int MaxObject = 200;
    private const int MaxDetail = 1500;
    private const string Others = "(others)";
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TenantId Nobody = new("system");
    private readonly Lock _gate = new();
    private Dictionary<Source, Tally> _counted = [];
    private Dictionary<(TenantId, string), int> _written = [];

    /// <summary>
    /// The error codes for rejected votes and break-glass actions. The grains that return these errors write their own audit entries.
    /// </summary>
    private static readonly ImmutableArray<string> Noted =
        [ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.SelfConfirm, ApiError.SelfReview];

    /// <summary>Counts a request that has a missing or invalid token.</summary>
    public void Unauthorized(HttpContext context) =>
        Count(new Source(Nobody, "anonymous", ApiError.Unauthorized, Caller.AddressOf(context)), context);

    /// <summary>Counts a request that exceeded the caller's rate limit.</summary>
    public void RateLimited(HttpContext context, Actor actor) =>
        Count(new Source(actor.Tenant, actor.Subject, ApiError.RateLimited, Caller.AddressOf(context)), context);

    /// <summary>
    /// Audits a request that was denied because the caller lacks a role, a service account is not currently allowed to make requests, or a
    /// webhook delivery failed sender verification. The entry is written before the error response is sent.
    /// </summary>
    public ValueTask Forbidden(HttpContext context, Actor actor, string? code = null, string? detail = null) =>
        Note(context, actor, What(context), code ?? ApiError.Forbidden, detail);

    /// <summary>
    /// Audits a service account's rejected request to start a session. No session exists in this case to write the audit entry.
    /// </summary>
    public ValueTask NotStarted(HttpContext context, PlanRequest request, string? reason, Refusal refusal)
    {
        var isNoted = ApiError.FromWire(refusal.Code).Status == StatusCodes.Status403Forbidden;
        if (isNoted || ServiceAccount.NameOf(request.Actor) is null) return ValueTask.CompletedTask;
        var rules = refusal.Rules.IsDefaultOrEmpty ? "" : string.Join(", ", refusal.Rules.Select(r => r.Id)) + ": ";
        var detail = $"{rules}{refusal.Detail} Ticket {request.TicketId}{(reason is null ? "" : $": {reason}")}";
        return Note(context, request.Actor, ("session.create", Bounded("runbook:" + request.RunbookId, MaxObject)), refusal.Code, Bounded(detail, MaxDetail));
    }

    private async ValueTask Note(HttpContext context, Actor actor, (string Action, string Object) what, string code, string? detail)
    {
        bool alone;
        lock (_gate)
        {
            var written = _written.GetValueOrDefault((actor.Tenant, actor.Subject));
            alone = written < RowsPerMinute && (written > 0 || _written.Count < MaxSources);
            if (alone) _written[(actor.Tenant, actor.Subject)] = written + 1;
        }

        if (!alone)
        {
            Count(new Source(actor.Tenant, actor.Subject, code, Caller.AddressOf(context)), context);
            return;
        }

        var ((action, thing), ip, trace) = (what, Caller.AddressOf(context), RequestTrace.Of(context).TraceId);
        await Write(new AuditEntry(time.GetUtcNow(), actor.Subject, actor.Tenant, action, thing, code, ip, trace, detail));
    }

    /// <summary>
    /// Audits a 403 response that an endpoint returned to an authenticated caller, unless a grain has already audited the denial.
    /// </summary>
    public ValueTask Refused(HttpContext context, Actor actor, Refusal refusal) =>
        Noted.Contains(refusal.Code) ? ValueTask.CompletedTask : Forbidden(context, actor, refusal.Code, refusal.Detail);

    /// <summary>Writes an audit entry for each source counted since the last flush, and resets the per-minute limits.</summary>
    public async Task Flush()
    {
        Dictionary<Source, Tally> counted;
        lock (_gate)
        {
            (counted, _counted) = (_counted, []);
            _written = [];
        }

        var now = time.GetUtcNow();
        foreach (var (source, tally) in counted)
        {
            var detail = string.Create(CultureInfo.InvariantCulture, $"{tally.Count} request(s) within a minute; most recent: {tally.Last}");
            await Write(new AuditEntry(now, source.Subject, source.Tenant, "http.refused", "requests", source.Code, source.Ip, null, detail));
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(Interval, time);
        try
        {
            while (await tick.WaitForNextTickAsync(stoppingToken)) await Flush();
        }
        catch (OperationCanceledException)
        {
            await Flush();
        }
    }

    private static (string Action, string Object) What(HttpContext context)
    {
        var request = context.Request;
        var parts = (request.Path.Value ?? "").Split('/');
        // Audit a denied session command under the session's ID, in the same way as allowed commands.
        if (
            parts is ["", "api", "v1", "executions", var id, var verb]
            && HttpMethods.IsPost(request.Method)
            && long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        )
            return ("session." + Bounded(verb, 40), $"session:{number}");
        return ("http.refused", Bounded($"{request.Method} {request.Path}", MaxObject));
    }

    private static string Bounded(string text, int max) => text.Length <= max ? text : text[..max];

    private void Count(Source source, HttpContext context)
    {
        var last = What(context).Object;
        lock (_gate)
        {
            if (!_counted.ContainsKey(source) && _counted.Count >= MaxSources) source = new Source(Nobody, Others, source.Code, null);
            _counted[source] = new Tally(_counted.TryGetValue(source, out var before) ? before.Count + 1 : 1, last);
        }
    }

    private async Task Write(AuditEntry entry)
    {
        try
        {
            await log.Write(entry, CancellationToken.None);
        }
        catch (StoreUnavailableException e)
        {
            // The request is still denied. Log that its audit entry was lost.
            NotWritten(e, entry.Action, entry.Actor, entry.Outcome);
        }
    }

    private readonly record struct Source(TenantId Tenant, string Subject, string Code, string? Ip);

    private readonly record struct Tally(long Count, string Last);

    [LoggerMessage(5103, LogLevel.Warning, "Failed to write the audit entry for a denied request: {Action} by {Subject}, {Outcome}")]
    private partial void NotWritten(Exception error, string action, string subject, string outcome);
}
