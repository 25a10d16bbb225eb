using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Returns a run's current or past state, the reason that it is blocked, and the output of its steps.</summary>
internal sealed class SessionDetailEndpoints(
    IGrainFactory grains, ISessionReader reader, RequestSessionResolver sessions, IRetentionStore retention, SessionLeaseGapReader leaseGaps,
    LockTakeoverAuthorizer takeovers, SessionSnapshotReader snapshots, UndoHistoryReader undos, ApprovalWaitExplainer approvals, ApiSettings settings)
{
    public void Map(IEndpointRouteBuilder group)
    {
        group.MapGet("/{id}", GetAsync).WithSummary("Get a run").ProducesErrors(ApiError.NoSuchEvent, ApiError.SessionArchived);
        group.MapGet("/{id}/why", ExplainWaitAsync).WithSummary("Explain why a run is blocked");
        group.MapGet("/{id}/steps/{step}/output", GetOutputAsync)
            .WithSummary("Get a step's redacted output")
            .ProducesContent("text/plain")
            .WithResponseHeader("X-Output-Offset", "The byte offset of the returned output", isInteger: true)
            .WithResponseHeader("X-Output-Total", "The total size of the output in bytes", isInteger: true)
            .ProducesErrors(ApiError.NoSuchStep, ApiError.NoSuchHost, ApiError.OutputPrivate, ApiError.SessionArchived);
    }

    private async Task<ApiResult<SessionView>> GetAsync(Query<RunAtQuery> query, HttpContext context)
    {
        var found = await sessions.FindViewAsync(context, query.Value.IsBrief(), query.Value.At);
        if (found.Body is not { } run) return found;
        if (query.Value.At is null)
        {
            run = await leaseGaps.AddLeaseGapsAsync(run, context.RequestAborted);
            run = await undos.MarkIfUndoneAsync(run, context.RequestAborted);
        }

        return await sessions.AddOutputTailsAsync(context, run);
    }

    private Task<ApiResult<WhyView>> ExplainWaitAsync(ApiCaller caller, HttpContext context) =>
        sessions.FindAsync<WhyView>(context, null, async run =>
        {
            var why = await grains.GetGrain<IExecutionSession>(run.Session.Value).ExplainWaitAsync();
            if (why is null || why.TenantId != caller.Tenant) return null;
            why = await approvals.ExplainAsync(run.Session, why, settings.PublicUrl, context.RequestAborted);
            return await takeovers.HideOtherTeamsAsync(caller.Actor, why, context.RequestAborted);
        });

    private async Task<IResult> GetOutputAsync(Query<StepOutputQuery> query, ApiCaller caller, HttpContext context)
    {
        var found = await sessions.FindStepAsync(context);
        if (found.Body is not { } step) return found;
        var run = new SessionPosition(caller.Tenant, RequestSessionResolver.ParseId(context)!.Value);
        var range = query.Value;
        if (range.Host is { } host && await FindUnknownHostAsync(run, step, host, context.RequestAborted) is { } problem)
            return Refusal.Create(ApiError.NoSuchHost, problem).ToResult();
        if (step.HasPrivateOutput && !await sessions.CanReadPrivateOutputAsync(context, run.Session))
            return PrivateOutput.OutputRefusal.ToResult();

        var slice = await reader.ReadStepOutputAsync(
            run.Tenant, run.Session, step.StepNumber, range.Stream, range.Offset, range.Limit, context.RequestAborted, range.Host);
        var archive = slice.Total == 0 ? await retention.FindArchiveAsync(run.Tenant, run.Session, context.RequestAborted) : null;
        if (archive is { Stage: > RetentionStage.Archived }) return archive.ToRefusal("The logs").ToResult();

        var headers = context.Response.Headers;
        headers["X-Output-Offset"] = slice.Offset.ToString(CultureInfo.InvariantCulture);
        headers["X-Output-Total"] = slice.Total.ToString(CultureInfo.InvariantCulture);
        if (slice.Bytes.Length > 0) headers.ContentRange = $"bytes {slice.Offset}-{slice.Offset + slice.Bytes.Length - 1}/{slice.Total}";
        return TypedResults.Bytes(slice.Bytes, "text/plain; charset=utf-8");
    }

    private async Task<string?> FindUnknownHostAsync(SessionPosition run, StepView step, string host, CancellationToken cancellationToken)
    {
        if (step.Hosts.IsDefaultOrEmpty) return $"Step {step.StepNumber} does not run on any inventory host.";
        if (step.Hosts.Any(result => result.Host == host)) return null;
        var page = await snapshots.ListStepHostsAsync(run, step.StepNumber, new() { Host = host }, cancellationToken);
        return page is { Total: > 0 } ? null : $"Step {step.StepNumber} does not run on {host}.";
    }
}

internal sealed record RunAtQuery : RunViewQuery
{
    [Range(0, long.MaxValue), Description("Return the state of the run at the time of the event with this ID")]
    public long? At { get; init; }
}

internal sealed record StepOutputQuery : IApiRequest
{
    [AllowedValues("stdout", "stderr", "all"), Description("The output stream to return")]
    public string Stream { get; init; } = "all";

    [Description("Return only the output from this host")]
    public string? Host { get; init; }

    [Range(0, long.MaxValue), Description("The byte offset to start from")]
    public long Offset { get; init; }

    [Range(1, 4 << 20), Description("Maximum number of bytes to return")]
    public int Limit { get; init; } = 1 << 20;
}
