using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Audits the requests that were denied. Who is known and lacks the role has a row of each attempt, up to a bound per minute; beyond it, and for
/// requests without a good token or past their rate, one row a minute counts them: a flood of requests must not flood the audit log.
/// </summary>
internal sealed partial class EdgeAudit(IAuditLog log, TimeProvider time, ILogger<EdgeAudit> logger) : BackgroundService
{
    /// <summary>Rows of one subject within a minute; what comes after them is counted.</summary>
    public const int RowsPerMinute = 30;

    /// <summary>Different sources counted within a minute; what comes after them is counted together.</summary>
    public const int MaxSources = 1000;

    private const int MaxObject = 200;
    private const int MaxDetail = 1500;
    private const string Others = "(others)";
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TenantId Nobody = new("system");
    private readonly Lock _gate = new();
    private Dictionary<Source, Tally> _counted = [];
    private Dictionary<(TenantId, string), int> _written = [];

    /// <summary>Refusals of votes and of break-glass: the grains that refuse them write their rows.</summary>
    private static readonly ImmutableArray<string> Noted =
        [ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.SelfConfirm, ApiError.SelfReview];

    /// <summary>A request without a good token.</summary>
    public void Unauthorized(HttpContext context) =>
        Count(new Source(Nobody, "anonymous", ApiError.Unauthorized, Caller.AddressOf(context)), context);

    /// <summary>A subject past its rate.</summary>
    public void RateLimited(HttpContext context, Actor actor) =>
        Count(new Source(actor.Tenant, actor.Subject, ApiError.RateLimited, Caller.AddressOf(context)), context);

    /// <summary>
    /// A subject without the role, a service account that may not ask now, or a hook whose delivery is none of its source. The row is written before
    /// the refusal is sent.
    /// </summary>
    public ValueTask Forbidden(HttpContext context, Actor actor, string? code = null, string? detail = null) =>
        Note(context, actor, What(context), code ?? ApiError.Forbidden, detail);

    /// <summary>A run that a service account asked for and did not get: there is no session that could write it.</summary>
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

    /// <summary>A request of somebody who is known, which a route refused with 403.</summary>
    public ValueTask Refused(HttpContext context, Actor actor, Refusal refusal) =>
        Noted.Contains(refusal.Code) ? ValueTask.CompletedTask : Forbidden(context, actor, refusal.Code, refusal.Detail);

    /// <summary>Writes what was counted since the last time.</summary>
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
        // A command on a session stands under the session's name, like those that were let through.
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
            // The request stays refused; the log has to say that its audit row is lost.
            NotWritten(e, entry.Action, entry.Actor, entry.Outcome);
        }
    }

    private readonly record struct Source(TenantId Tenant, string Subject, string Code, string? Ip);

    private readonly record struct Tally(long Count, string Last);

    [LoggerMessage(5103, LogLevel.Warning, "Failed to write the audit entry for a denied request: {Action} by {Subject}, {Outcome}")]
    private partial void NotWritten(Exception error, string action, string subject, string outcome);
}
