using Cavra.Actors.ApiHost.Endpoints.SinglePerson;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The commands on a run, such as approve and cancel. Each responds with the updated run.</summary>
internal sealed class SessionCommandEndpoints(
    IGrainFactory grains, RequestSessionResolver sessions, IdempotentRequestExecutor requests, ServiceAccountAuthorizer accounts,
    VoteAuthorizer votes, LockTakeoverAuthorizer takeovers, DeniedRequestAuditor audit, ConfirmationLinkService confirmations)
{
    public void Map(IEndpointRouteBuilder executions)
    {
        // Existing clients may send other query parameters.
        var group = executions.MapGroup("/{id}").WithIdempotencyKey().IgnoreUnknownQuery().ProducesErrors(ApiError.AlreadyEnded);
        group.MapPost("/approve", ExecuteAsync<ApproveRequest>)
            .WithSummary("Approve or reject a step")
            .WithRequestExample("""{"step_number":2,"approved":true,"notes":"checked the volume"}""")
            .ProducesErrors(
                ApiError.ConfirmationRequired, ApiError.SelfApproval, ApiError.RoleNotHeld, ApiError.NotEligible, ApiError.NoSuchStep,
                ApiError.AlreadyDecided, ApiError.NotAwaitingApproval, ApiError.DigestMismatch, ApiError.AlreadyVoted, ApiError.ApprovalExpired,
                ApiError.GrantNotOffered)
            .RequireAuthorization(AccessPolicies.Vote);
        group.MapPost("/answer", ExecuteAsync<AnswerRequest>)
            .WithSummary("Submit the answer for a manual step, or mark the step as failed")
            .WithRequestExample("""{"step_number":3,"answer":"yes","values":{"host":"web-2"}}""")
            .ProducesErrors(
                ApiError.NoQuestion, ApiError.NoSuchStep, ApiError.NotEligible, ApiError.AnswerInvalid, ApiError.SelfApproval, ApiError.TargetLocked)
            .RequireAuthorization(AccessPolicies.AnswerQuestions);

        var control = group.MapGroup("").RequireAuthorization(AccessPolicies.Operator).WithRequestExample("""{"reason":"wrong volume"}""");
        control.MapPost("/directive", ExecuteAsync<DirectiveRequest>)
            .WithSummary("Resume, retry, roll back or cancel a paused run")
            .WithRequestExample("""{"directive":"retry","reason":"the volume is mounted again"}""")
            .ProducesErrors(ApiError.NotPaused, ApiError.StepRejected, ApiError.TargetLocked, ApiError.PolicyDenied);
        control.MapPost("/pause", ExecuteAsync<PauseRequest>).WithSummary("Pause a run before its next step or host");
        control.MapPost("/cancel", ExecuteAsync<CancelRequest>)
            .WithSummary("Cancel a run. Any running processes are killed")
            .ProducesErrors(ApiError.PolicyDenied, ApiError.NotAwaitingApproval);
        control.MapPost("/rollback", ExecuteAsync<RollbackRequest>)
            .WithSummary("Roll back one step, or all executed steps in reverse order")
            .WithStatus(StatusCodes.Status202Accepted)
            .ProducesErrors(ApiError.NoSuchConflict, ApiError.TargetLocked, ApiError.PolicyDenied);
        control.MapPost("/takeover", ExecuteAsync<TakeoverRequest>)
            .WithSummary("Let a waiting run take over the locks of paused runs")
            .ProducesErrors(ApiError.NothingToTakeOver, ApiError.EndNotConfirmed);
    }

    private async Task<ApiResult<SessionView>> ExecuteAsync<TRequest>(
        TRequest request, Query<RunViewQuery> query, ApiCaller caller, HttpContext context)
        where TRequest : SessionCommandRequest
    {
        var found = await sessions.FindViewAsync(context, query.Value.IsBrief());
        if (found.Body is not { } run) return found;
        if (accounts.CheckScope(caller.Actor, run.RunbookId, run.Environment) is { } outside) return outside;

        var command = request.ToCommand(caller.Actor) with
        {
            Idempotency = caller.Idempotency,
            TraceId = caller.TraceId,
            Traceparent = RequestTrace.GetOrCreate(context).Traceparent,
        };
        var authorized = await AuthorizeAsync(context, command, run);
        if (authorized.Refusal is { } refusal) return refusal;
        return await SendAsync(context, run.SessionId, authorized.Item! with { WantsBriefReply = query.Value.IsBrief() });
    }

    private async Task<EditResult<SessionCommand>> AuthorizeAsync(HttpContext context, SessionCommand command, SessionView run)
    {
        if (command is TakeOverLocks takeover)
        {
            var allowed = await takeovers.AuthorizeAsync(takeover, run.SessionId, context.RequestAborted);
            return new(allowed.Item, allowed.Refusal);
        }

        if (command is not DecideStep vote) return new(command);
        var outcome = await confirmations.InterceptVoteAsync(vote, run) ?? await votes.AuthorizeVoteAsync(vote, run);
        // DeniedRequestAuditor skips this error code, because the run normally records it.
        if (outcome.Refusal is { } refusal && refusal.Code == ApiError.SelfApproval)
            await audit.RecordForbiddenAsync(context, vote.Actor, refusal.Code);
        return new(outcome.Item, outcome.Refusal);
    }

    private async Task<ApiResult<SessionView>> SendAsync(HttpContext context, SessionId run, SessionCommand command)
    {
        var result = ApiResult<SessionView>.ProblemWritten;
        await requests.ExecuteOrReplayAsync(context, command.Actor.Tenant, command.Idempotency, checkStoreFirst: true, async isLastAttempt =>
        {
            var reply = await grains.GetGrain<IExecutionSession>(run.Value).ExecuteCommandAsync(command);
            RequestTrace.LinkToSessionTrace(reply.Traceparent);
            if (reply is { Refusal: null, Replayed: false, View: { } view })
            {
                result = await sessions.AddOutputTailsAsync(context, view);
                return true;
            }

            if (isLastAttempt) result = reply.Refusal ?? await RequestSessionResolver.CreateNotFoundAsync(context);
            return isLastAttempt;
        });
        return result;
    }
}
