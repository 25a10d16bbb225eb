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
internal sealed class SessionQueryHandler(
    IGrainFactory grains, ISessionReader reader, RequestSessionResolver sessionResolver, IRetentionStore retention,
    ServiceAccountAuthorizer accountLimits, SessionLeaseGapReader leaseGaps,
    TimeProvider time)
{
    private const int MaxHistogramIntervals = 1000;
    private static readonly TimeSpan DefaultHistogramPeriod = TimeSpan.FromDays(14);
    private const int DefaultOutputBytes = 1 << 20;
    private const int MaxOutputBytes = 4 << 20;

    public async Task ListSessionsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query) with
        {
            State = query.GetEnum<SessionState>("state"),
            Limit = query.Limit,
            Cursor = query.Cursor,
            IncludeSteps = query.GetBoolean("steps", true),
        };
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await reader.ListSessionsAsync(actor.Tenant, filter, context.RequestAborted);
            return page with
            {
                Items =
                [.. page.Items.Select(s => accountLimits.CanViewEnvironment(actor, s.Environment) ? s : OutOfScopeRedactor.RedactSession(s))]
            };
        });
    }

    public async Task GetSessionCountsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
            await reader.CountByStateAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, filter, context.RequestAborted));
    }

    public async Task GetSessionHistogramAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query) with { State = query.GetEnum<SessionState>("state") };
        var until = filter.Until ?? time.GetUtcNow();
        var since = filter.Since ?? until - DefaultHistogramPeriod;
        var interval = TimeSpan.FromSeconds(query.GetInteger("interval", 3600, 60, int.MaxValue)!.Value);
        if (since >= until) query.Fail<string>("since", "must be earlier than 'until'");
        else if ((until - since) / interval > MaxHistogramIntervals) query.Fail<string>("interval",
            $"must divide the time range into at most {MaxHistogramIntervals} intervals");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        filter = filter with { Since = since, Until = until };
        var histogram = await reader.GetHistogramAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, filter, interval, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, histogram);
    }

    public async Task GetSessionAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var atEventId = query.GetInteger("at", null, 0, long.MaxValue);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        if (atEventId is not null)
        {
            var head = await sessionResolver.GetHeadOrWriteNotFoundAsync(context);
            if (head is null) return;
            var pastView = await reader.GetViewAtEventAsync(head.TenantId, head.SessionId, atEventId.Value, context.RequestAborted);
            if (pastView is null) await ProblemResponseWriter.WriteAsync(context, ApiError.NoSuchEvent,
                $"The event was not found. This run has events 1 to {head.LastEventSeq}.");
            else await ApiResponseWriter.WriteJsonAsync(
                context, StatusCodes.Status200OK, await sessionResolver.AddOutputTailsAsync(pastView, context.RequestAborted));
            return;
        }

        var view = await sessionResolver.GetViewOrWriteNotFoundAsync(context);
        if (view is null) return;
        view = await leaseGaps.AddLeaseGapsAsync(view, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(
            context, StatusCodes.Status200OK, await sessionResolver.AddOutputTailsAsync(view, context.RequestAborted));
    }

    /// <summary>Handles <c>GET /api/v1/executions/{id}/why</c>, which explains why a session is blocked.</summary>
    public async Task GetBlockedReasonAsync(HttpContext context)
    {
        if (await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return;
        var explanation = await grains.GetGrain<IExecutionSession>(id.Value).ExplainWaitAsync();
        if (explanation is null || explanation.TenantId != AuthenticatedCaller.FromContext(context).Actor.Tenant)
            await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
        else await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, explanation);
    }

    /// <summary>
    /// Responds with a byte range of a step's redacted output. The <c>Content-Range</c> header gives the range and the total size.
    /// </summary>
    public async Task GetStepOutputAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var stream = query.ReadText("stream") ?? "all";
        if (stream is not ("stdout" or "stderr" or "all")) query.Fail<string>("stream", "must be stdout, stderr or all");
        var host = query.ReadText("host");
        var offset = query.GetInteger("offset", 0, 0, long.MaxValue)!.Value;
        var limit = (int)query.GetInteger("limit", DefaultOutputBytes, 1, MaxOutputBytes)!.Value;
        if (!await query.ValidateOrWriteProblemAsync())
            return;
        if (await sessionResolver.GetViewOrWriteNotFoundAsync(context) is not { } view)
            return;
        if (
            !int.TryParse(context.Request.RouteValues["step"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var step)
            || step < 1
            || step > view.Steps.Length
        )
        {
            await ProblemResponseWriter.WriteAsync(
                context, ApiError.NoSuchStep, $"The step was not found. This run has steps 1 to {view.Steps.Length}.");
            return;
        }

        if (host is not null && GetUnknownHostError(view.Steps[step - 1], host) is { } problem)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.NoSuchHost, problem);
            return;
        }

        var slice = await reader.ReadStepOutputAsync(view.TenantId, view.SessionId, step, stream, offset, limit, context.RequestAborted, host);
        var archive = slice.Total == 0 ? await retention.FindArchiveAsync(view.TenantId, view.SessionId, context.RequestAborted) : null;
        if (archive is { Stage: > RetentionStage.Archived })
        {
            await ArchivedSessionResponseWriter.WriteGoneResponseAsync(context, archive, "The logs");
            return;
        }

        context.Response.Headers["X-Output-Offset"] = slice.Offset.ToString(CultureInfo.InvariantCulture);
        context.Response.Headers["X-Output-Total"] = slice.Total.ToString(CultureInfo.InvariantCulture);
        if (slice.Bytes.Length > 0)
            context.Response.Headers.ContentRange = $"bytes {slice.Offset}-{slice.Offset + slice.Bytes.Length - 1}/{slice.Total}";
        await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "text/plain; charset=utf-8", slice.Bytes);
    }

    private static string? GetUnknownHostError(StepView step, string host)
    {
        if (step.Hosts.IsDefaultOrEmpty) return $"Step {step.StepNumber} does not run on any inventory host.";
        return step.Hosts.Any(h => h.Host == host) ? null : $"Step {step.StepNumber} does not run on {host}.";
    }

    private static SessionFilter ReadFilter(QueryParameterReader query) => new()
    {
        TicketId = query.ReadText("ticket_id"),
        Environment = query.GetEnum<TargetEnvironment>("environment"),
        WorkerId = query.ReadText("worker_id") is { } worker ? new WorkerId(worker) : null,
        RequestedBy = query.ReadText("requested_by"),
        Source = query.GetEnum<SessionSource>("source"),
        RunbookId = query.ReadText("runbook_id"),
        ParentId = query.GetInteger("parent_id", null, 1, long.MaxValue) is { } parent ? new SessionId(parent) : null,
        Host = query.ReadText("host"),
        Until = query.GetTimestamp("until"),
        Text = query.ReadText("text"),
        Since = query.GetTimestamp("since"),
    };
}
