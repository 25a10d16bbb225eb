using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Handles the read-only session endpoints: listing, counts, current or past state, the reason that a session is blocked, and step output.
/// </summary>
internal sealed class SessionQueryHandler(
    IGrainFactory grains, ISessionReader reader, RequestSessionResolver sessionResolver, IRetentionStore retention,
    ServiceAccountAuthorizer accountLimits, SessionLeaseGapReader leaseGaps, RunAuthorizer access,
    SessionSnapshotReader snapshots, UndoHistoryReader undos, ApprovalWaitExplainer approvals, ApiSettings settings, TimeProvider time)
{
    private const int MaxHistogramIntervals = 1000;
    private static readonly TimeSpan DefaultHistogramPeriod = TimeSpan.FromDays(14);
    private const int DefaultOutputBytes = 1 << 20;
    private const int MaxOutputBytes = 4 << 20;

    public async Task ListSessionsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var isBrief = ViewParameter.ReadIsBrief(query);
        var filter = ReadFilter(query) with
        {
            State = query.GetEnum<SessionState>("state"),
            Limit = query.Limit,
            Cursor = query.Cursor,
            IncludeSteps = query.GetBoolean("steps", !isBrief),
        };
        if (isBrief && filter.IncludeSteps) query.Fail<string>("steps", "must not be true when view is brief");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await reader.ListSessionsAsync(actor.Tenant, await RestrictAsync(context, filter), context.RequestAborted);
            page = page with { Items = await undos.MarkUndoneAsync(page.Items, context.RequestAborted) };
            return page with
            {
                Items =
                [
                    .. page.Items.Select(s => isBrief ? s with { Progress = s.Progress?.ToBrief() } : s)
                        .Select(s => accountLimits.CanViewEnvironment(actor, s.Environment) ? s : OutOfScopeRedactor.RedactSession(s)),
                ],
            };
        });
    }

    public async Task GetSessionCountsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        filter = await RestrictAsync(context, filter);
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
        filter = await RestrictAsync(context, filter with { Since = since, Until = until });
        var histogram = await reader.GetHistogramAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, filter, interval, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, histogram);
    }

    public async Task GetSessionAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var atEventId = query.GetInteger("at", null, 0, long.MaxValue);
        var isBrief = ViewParameter.ReadIsBrief(query);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var view = isBrief ? await sessionResolver.GetBriefViewOrWriteNotFoundAsync(context, atEventId)
            : atEventId is null ? await sessionResolver.GetViewOrWriteNotFoundAsync(context)
            : await GetPastViewOrWriteNotFoundAsync(context, atEventId.Value);
        if (view is null) return;
        if (atEventId is null) view = await leaseGaps.AddLeaseGapsAsync(view, context.RequestAborted);
        if (atEventId is null) view = await undos.MarkIfUndoneAsync(view, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(
            context, StatusCodes.Status200OK, await sessionResolver.AddOutputTailsAsync(context, view));
    }

    private async Task<SessionView?> GetPastViewOrWriteNotFoundAsync(HttpContext context, long eventId)
    {
        if (await RequestSessionResolver.GetPositionOrWriteNotFoundAsync(context, eventId) is not { } position) return null;
        var view = await reader.GetViewAtEventAsync(position.Tenant, position.Session, eventId, context.RequestAborted);
        if (view is null) await sessionResolver.WritePositionNotFoundAsync(context, position);
        return view;
    }

    /// <summary>Handles <c>GET /api/v1/executions/{id}/why</c>, which explains why a session is blocked.</summary>
    public async Task GetBlockedReasonAsync(HttpContext context)
    {
        if (await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return;
        var explanation = await grains.GetGrain<IExecutionSession>(id.Value).ExplainWaitAsync();
        if (explanation is null || explanation.TenantId != AuthenticatedCaller.FromContext(context).Actor.Tenant)
        {
            await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
            return;
        }

        explanation = await approvals.ExplainAsync(id, explanation, settings.PublicUrl, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, await HideOtherTeamsAsync(context, explanation));
    }

    // The explanation says why a lock's holder is paused, and offers to take its lock.
    private async Task<WhyView> HideOtherTeamsAsync(HttpContext context, WhyView why)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var offers = why.TakeoverOffers.IsDefault ? [] : why.TakeoverOffers;
        var holders = why.Locks.Select(held => held.HeldBySession).Concat(offers.Select(offer => offer.HeldBySession));
        var permissions = await access.LoadAsync(actor.Tenant, holders, context.RequestAborted);
        if (offers.Any(offer => permissions.CheckControl(actor, offer.HeldBySession) is not null))
            why = why with { TakeoverOffers = default };
        var hidden = why.Locks.FirstOrDefault(held => !permissions.CanView(actor, held.HeldBySession));
        return hidden is null ? why : why with { WaitingFor = $"target {hidden.Target}, locked by run {hidden.HeldBySession} of another team" };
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
        if (await RequestSessionResolver.GetPositionOrWriteNotFoundAsync(context) is not { } position
            || await sessionResolver.GetStepOrWriteProblemAsync(context, position) is not { } step)
            return;
        if (host is not null && await GetUnknownHostErrorAsync(position, step, host, context.RequestAborted) is { } problem)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.NoSuchHost, problem);
            return;
        }

        if (step.HasPrivateOutput && !await sessionResolver.CanReadPrivateOutputAsync(context, position.Session))
        {
            await ProblemResponseWriter.WriteAsync(context, PrivateOutput.OutputRefusal);
            return;
        }

        var slice = await reader.ReadStepOutputAsync(
            position.Tenant, position.Session, step.StepNumber, stream, offset, limit, context.RequestAborted, host);
        var archive = slice.Total == 0 ? await retention.FindArchiveAsync(position.Tenant, position.Session, context.RequestAborted) : null;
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

    private async Task<string?> GetUnknownHostErrorAsync(SessionPosition position, StepView step, string host, CancellationToken cancellationToken)
    {
        if (step.Hosts.IsDefaultOrEmpty) return $"Step {step.StepNumber} does not run on any inventory host.";
        var isKnown = step.Hosts.Any(h => h.Host == host)
            || await snapshots.ListStepHostsAsync(position, step.StepNumber, new() { Host = host }, cancellationToken) is { Total: > 0 };
        return isKnown ? null : $"Step {step.StepNumber} does not run on {host}.";
    }

    private ValueTask<SessionFilter> RestrictAsync(HttpContext context, SessionFilter filter)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        filter = filter with { ReadableEnvironments = accountLimits.ListReadableEnvironments(actor) };
        return access.RestrictAsync(actor, filter, context.RequestAborted);
    }

    private static SessionFilter ReadFilter(QueryParameterReader query) => new()
    {
        TicketId = query.ReadText("ticket_id"),
        Environment = query.GetEnum<TargetEnvironment>("environment"),
        WorkerId = query.ReadText("worker_id") is { } worker ? new WorkerId(worker) : null,
        RequestedBy = query.ReadText("requested_by"),
        Source = query.GetEnum<SessionSource>("source"),
        RunbookId = query.ReadText("runbook_id") is var id && id is AdHocCommand.RunbookId or PlannedUndo.RunbookId
            ? id
            : RunbookIds.Normalize(id),
        ParentId = query.GetInteger("parent_id", null, 1, long.MaxValue) is { } parent ? new SessionId(parent) : null,
        Host = query.ReadText("host"),
        Targets = ReadTargets(query),
        OnlyChanges = query.GetBoolean("changes"),
        Until = query.GetTimestamp("until"),
        Text = query.ReadText("text"),
        Since = query.GetTimestamp("since"),
    };

    private static List<TargetReference> ReadTargets(QueryParameterReader query)
    {
        var target = query.ReadText(TargetReference.Field);
        if (target is not null && TargetReference.Parse(target) is null)
            query.Fail(TargetReference.Field, "must be KIND/NAME, such as cluster/prod-eu");
        return [.. TargetReference.FromFields(query.ReadText("cluster"), query.ReadText("database"), target)];
    }
}
