using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Handles the read-only session endpoints: listing, counts, current or past state, the reason that a session is blocked, and step output.
/// </summary>
internal sealed class ReadExecutions(
    IGrainFactory grains, ISessionReader reader, OwnSession own, IRetentionStore retention, AccountLimits accounts, RunLeaseGaps leaseGaps,
    TimeProvider time)
{
    private const int MostIntervals = 1000;
    private static readonly TimeSpan HistogramPeriod = TimeSpan.FromDays(14);
    private const int DefaultOutput = 1 << 20;
    private const int MaxOutput = 4 << 20;

    public async Task List(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query) with
        {
            State = query.OneOf<SessionState>("state"),
            Limit = query.Limit,
            Cursor = query.Cursor,
            WithSteps = query.Flag("steps", true),
        };
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        await Paging.Answer(context, async () =>
        {
            var page = await reader.List(actor.Tenant, filter, context.RequestAborted);
            return page with { Items = [.. page.Items.Select(s => accounts.Sees(actor, s.Environment) ? s : RestrictedViews.Of(s))] };
        });
    }

    public async Task Counts(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query);
        if (!await query.IsGood()) return;
        await Answer.Json(context, StatusCodes.Status200OK, await reader.Counts(Caller.Of(context).Actor.Tenant, filter, context.RequestAborted));
    }

    public async Task Histogram(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query) with { State = query.OneOf<SessionState>("state") };
        var until = filter.Until ?? time.GetUtcNow();
        var since = filter.Since ?? until - HistogramPeriod;
        var interval = TimeSpan.FromSeconds(query.Number("interval", 3600, 60, int.MaxValue)!.Value);
        if (since >= until) query.Fail<string>("since", "must be earlier than 'until'");
        else if ((until - since) / interval > MostIntervals) query.Fail<string>("interval",
            $"must divide the time range into at most {MostIntervals} intervals");
        if (!await query.IsGood()) return;
        filter = filter with { Since = since, Until = until };
        var found = await reader.Histogram(Caller.Of(context).Actor.Tenant, filter, interval, context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, found);
    }

    public async Task Get(HttpContext context)
    {
        var query = new Query(context);
        var at = query.Number("at", null, 0, long.MaxValue);
        if (!await query.IsGood()) return;
        if (at is not null)
        {
            if (await own.Head(context) is not { } head) return;
            var past = await reader.ViewAt(head.TenantId, head.SessionId, at.Value, context.RequestAborted);
            if (past is null) await ProblemAnswer.Write(context, ApiError.NoSuchEvent,
                $"The event was not found. This run has events 1 to {head.LastEventSeq}.");
            else await Answer.Json(context, StatusCodes.Status200OK, await own.WithOutputs(past, context.RequestAborted));
            return;
        }

        if (await own.View(context) is not { } view) return;
        view = await leaseGaps.AddToAsync(view, context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, await own.WithOutputs(view, context.RequestAborted));
    }

    /// <summary>Handles <c>GET /api/v1/executions/{id}/why</c>, which explains why a session is blocked.</summary>
    public async Task Why(HttpContext context)
    {
        if (await OwnSession.Number(context) is not { } id) return;
        var why = await grains.GetGrain<IExecutionSession>(id.Value).Why();
        if (why is null || why.TenantId != Caller.Of(context).Actor.Tenant) await OwnSession.Missing(context);
        else await Answer.Json(context, StatusCodes.Status200OK, why);
    }

    /// <summary>
    /// Responds with a byte range of a step's redacted output. The <c>Content-Range</c> header gives the range and the total size.
    /// </summary>
    public async Task Output(HttpContext context)
    {
        var query = new Query(context);
        var stream = query.Text("stream") ?? "all";
        if (stream is not ("stdout" or "stderr" or "all")) query.Fail<string>("stream", "must be stdout, stderr or all");
        var host = query.Text("host");
        var offset = query.Number("offset", 0, 0, long.MaxValue)!.Value;
        var limit = (int)query.Number("limit", DefaultOutput, 1, MaxOutput)!.Value;
        if (!await query.IsGood())
            return;
        if (await own.View(context) is not { } view)
            return;
        if (
            !int.TryParse(context.Request.RouteValues["step"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
            || step < 1
            || step > view.Steps.Length
        )
        {
            await ProblemAnswer.Write(context, ApiError.NoSuchStep, $"The step was not found. This run has steps 1 to {view.Steps.Length}.");
            return;
        }

        if (host is not null && HostProblem(view.Steps[step - 1], host) is { } problem)
        {
            await ProblemAnswer.Write(context, ApiError.NoSuchHost, problem);
            return;
        }

        var slice = await reader.Output(view.TenantId, view.SessionId, step, stream, offset, limit, context.RequestAborted, host);
        var archive = slice.Total == 0 ? await retention.Find(view.TenantId, view.SessionId, context.RequestAborted) : null;
        if (archive is { Stage: > RetentionStage.Archived })
        {
            await ArchivedAnswer.Write(context, archive, "The logs");
            return;
        }

        context.Response.Headers["X-Output-Offset"] = slice.Offset.ToString(CultureInfo.InvariantCulture);
        context.Response.Headers["X-Output-Total"] = slice.Total.ToString(CultureInfo.InvariantCulture);
        if (slice.Bytes.Length > 0)
            context.Response.Headers.ContentRange = $"bytes {slice.Offset}-{slice.Offset + slice.Bytes.Length - 1}/{slice.Total}";
        await Answer.Bytes(context, StatusCodes.Status200OK, "text/plain; charset=utf-8", slice.Bytes);
    }

    private static string? HostProblem(StepView step, string host)
    {
        if (step.Hosts.IsDefaultOrEmpty) return $"Step {step.StepNumber} does not run on any inventory host.";
        return step.Hosts.Any(h => h.Host == host) ? null : $"Step {step.StepNumber} does not run on {host}.";
    }

    private static SessionFilter Filter(Query query) => new()
    {
        TicketId = query.Text("ticket_id"),
        Environment = query.OneOf<TargetEnvironment>("environment"),
        WorkerId = query.Text("worker_id") is { } worker ? new WorkerId(worker) : null,
        RequestedBy = query.Text("requested_by"),
        Source = query.OneOf<SessionSource>("source"),
        RunbookId = query.Text("runbook_id"),
        ParentId = query.Number("parent_id", null, 1, long.MaxValue) is { } parent ? new SessionId(parent) : null,
        Host = query.Text("host"),
        Until = query.Moment("until"),
        Text = query.Text("text"),
        Since = query.Moment("since"),
    };
}
