using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Starts and previews runs, and maps the other routes of <c>/api/v1/executions</c>.</summary>
internal sealed class SessionEndpoints(CreateSessionHandler starts, RunPreviewService previews)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/executions").RequireAuthorization(AccessPolicies.Read);
        group.MapPost("", StartAsync)
            .WithSummary("Start a run")
            .WithStatus(StatusCodes.Status201Created)
            .WithRequestExample(ExecutionRequest.Example)
            .WithIdempotencyKey()
            .IgnoreUnknownQuery()
            .ProducesErrors(
                ApiError.RunbookNotFound, ApiError.TicketBusy, ApiError.ValidationModeNotAllowed, ApiError.InputsInvalid,
                ApiError.QuorumUnsatisfiable, ApiError.TicketRequired, ApiError.RunbookNotDerivable, ApiError.ConditionTooCostly,
                ApiError.EmergencyRefused, ApiError.EnvironmentProfileNotDerivable, ApiError.PolicyDenied, ApiError.RollbackRequired,
                ApiError.EnvironmentNotAllowed, ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.HostsInvalid,
                ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress)
            .RequireAuthorization(AccessPolicies.Operator);
        group.MapPost("/preview", PreviewAsync)
            .WithSummary("Preview a run's steps and required approvals without starting it")
            .WithRequestExample(ExecutionRequest.Example)
            .ProducesErrors(ApiError.RunbookNotFound, ApiError.RunbookNotDerivable, ApiError.EnvironmentProfileNotDerivable, ApiError.InputsInvalid)
            .RequireAuthorization(AccessPolicies.PreviewPlans);
        routes.GetOrCreateEndpoints<SessionCommandEndpoints>().Map(group);
        routes.GetOrCreateEndpoints<UndoEndpoints>().Map(group);
        routes.GetOrCreateEndpoints<SessionSearchEndpoints>().Map(group);
        routes.GetOrCreateEndpoints<SessionDetailEndpoints>().Map(group);
        routes.GetOrCreateEndpoints<SessionPageEndpoints>().Map(group);
        routes.GetOrCreateEndpoints<SessionEventListHandler>().Map(group);
    }

    private Task<ApiResult<SessionView>> StartAsync(ExecutionRequest request, Query<RunViewQuery> query, ApiCaller caller, HttpContext context)
    {
        var plan = request.ToPlanRequest(caller.Actor);
        var start = new SessionStartRequest(plan) { Origin = plan.Origin, WantsBriefReply = query.Value.IsBrief() };
        return starts.StartOrReplayAsync(context, start, caller.Idempotency);
    }

    private async Task<ApiResult<PreviewSheet>> PreviewAsync(PreviewRequest request, ApiCaller caller, CancellationToken token)
    {
        var plan = request.ToPlanRequest(caller.Actor) with { Draft = request.Draft };
        return ApiResults.From(await previews.BuildPreviewAsync(plan, requireReadOnly: false, token));
    }
}
