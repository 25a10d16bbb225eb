using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Builds a plan, allocates a session ID, and then creates the session. The session exists only after its first commit.</summary>
internal sealed class CreateSessionHandler(
    IGrainFactory grains,
    SessionStarter starter,
    SessionSnapshotReader snapshots,
    IdempotentRequestExecutor idempotentRequests,
    ApiServerMetrics metrics,
    DeniedRequestAuditor audit,
    TimeProvider time,
    IHostApplicationLifetime lifetime
)
{
    /// <summary>Long waits are split into grain calls of at most this duration, so that they do not delay server shutdown.</summary>
    private static readonly TimeSpan MaxWaitPerCall = TimeSpan.FromSeconds(3);

    /// <summary>Returns the new session. The result has no body if a refusal or a replayed response has been written.</summary>
    public async Task<ApiResult<SessionView>> StartOrReplayAsync(HttpContext context, SessionStartRequest startRequest, IdempotencyMark? idempotency)
    {
        ApiResult<SessionView>? result = null;
        await idempotentRequests.ExecuteOrReplayAsync(
            context, startRequest.Request.Actor.Tenant, idempotency, checkStoreFirst: false,
            async writeRefusal => (result = await TryStartAsync(context, startRequest with { Idempotency = idempotency }, writeRefusal)) is not null);
        return result ?? ApiResult<SessionView>.ProblemWritten;
    }

    // Returns null without writing a response if the start is refused and writeRefusal is false. The idempotency key may have been used
    // before, in which case the original response must be replayed.
    private async Task<ApiResult<SessionView>?> TryStartAsync(HttpContext context, SessionStartRequest startRequest, bool writeRefusal)
    {
        var trace = RequestTrace.GetOrCreate(context);
        var result = await starter.StartSessionAsync(
            startRequest with { TraceId = trace.TraceId, Traceparent = trace.Traceparent }, context.RequestAborted);
        if (result.View is { } view)
        {
            context.Response.Headers.Location = $"/api/v1/executions/{view.SessionId}";
            if (PreferWaitHeader.ReadAndAcknowledgeWait(context) is { } wait) view = await WaitForSessionEndAsync(view, wait);
            return view;
        }

        // A stored response for the same key must not reach a caller from another team.
        if (!writeRefusal && result.Refusal?.Code != ApiError.AccessDenied) return null;
        var refusal = result.Refusal
            ?? throw new InvalidOperationException($"the idempotency key of run {result.ExistingSessionId} has no stored response");
        // Audit only planning refusals. The session grain has already audited any refusal that it issued.
        if (!result.IsPlanned)
        {
            metrics.RecordPolicyViolations(refusal.Rules);
            await audit.RecordRejectedSessionStartAsync(context, startRequest.Request, startRequest.Origin?.Reason, refusal);
        }

        await ProblemResponseWriter.WriteAsync(context, refusal);
        return ApiResult<SessionView>.ProblemWritten;
    }

    /// <summary>
    /// Builds the session's origin from the actor and the stated reason, expected outcome and security effect. Returns null for a human
    /// caller who provided none of them.
    /// </summary>
    public static SessionOrigin? CreateOrigin(Actor actor, string? reason, string? expectedOutcome = null, string? securityEffect = null) =>
        actor.Source == SessionSource.Person && (reason ?? expectedOutcome ?? securityEffect) is null ? null
            : new(actor.Source, actor.Agent ?? actor.Subject, reason) { ExpectedOutcome = expectedOutcome, SecurityEffect = securityEffect };

    private async Task<SessionView> WaitForSessionEndAsync(SessionView view, TimeSpan timeout)
    {
        var session = grains.GetGrain<IExecutionSession>(view.SessionId.Value);
        var startTimestamp = time.GetTimestamp();
        while (
            view.State is not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled)
            && !lifetime.ApplicationStopping.IsCancellationRequested
        )
        {
            var remaining = timeout - time.GetElapsedTime(startTimestamp);
            if (remaining <= TimeSpan.Zero) break;
            var wait = remaining < MaxWaitPerCall ? remaining : MaxWaitPerCall;
            view = await (view.Summary is null ? session.WaitForCompletionAsync(wait) : WaitForBriefViewAsync(view, wait)) ?? view;
        }

        return view;
    }

    private async Task<SessionView?> WaitForBriefViewAsync(SessionView view, TimeSpan timeout)
    {
        await snapshots.WaitForEndAsync(view.SessionId, timeout);
        return await snapshots.GetBriefViewAsync(new(view.TenantId, view.SessionId), CancellationToken.None);
    }
}
