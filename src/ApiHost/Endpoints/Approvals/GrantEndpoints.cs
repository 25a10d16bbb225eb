using System.ComponentModel;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Grants;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Requests, lists and revokes grants. A vote creates them.</summary>
internal sealed class GrantEndpoints(GrantService grants, GrantRequestService requests, CreateSessionHandler starts)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/grants").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List grants, newest first");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a grant");
        group.MapPost("/{id}/revoke", RevokeAsync)
            .WithSummary("Revoke a grant. Repeating the request changes nothing")
            .AcceptsEmptyBody()
            .RequireAuthorization(AccessPolicies.HumanApprover);
        group.MapPost("", RequestAsync)
            .WithSummary("Request a standing approval. The returned run only asks, and executes nothing")
            .WithStatus(StatusCodes.Status201Created)
            .WithRequestExample("""{"schedule":"nightly","seconds":2592000}""")
            .WithIdempotencyKey()
            .ProducesErrors(
                ApiError.GrantUnbounded, ApiError.GrantNotOffered, ApiError.NotFound, ApiError.RunbookNotFound, ApiError.InputsInvalid,
                ApiError.HostsInvalid, ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.TicketBusy, ApiError.PersonRequired,
                ApiError.VersionConflict, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private Task<ApiResult<Page<Grant>>> ListAsync(Query<GrantListQuery> query, ApiCaller caller, CancellationToken cancellationToken) =>
        PaginationHelper.ReadPageAsync(
            () => grants.ListAsync(caller.Actor, query.Value.All, query.Value.Limit, query.Value.Cursor, cancellationToken));

    private async Task<ApiResult<Grant>> GetAsync(string id, ApiCaller caller, CancellationToken cancellationToken) =>
        ApiResults.From(await grants.GetAsync(caller.Actor, id, cancellationToken));

    private async Task<ApiResult<Grant>> RevokeAsync(string id, ApiCaller caller, CancellationToken cancellationToken) =>
        ApiResults.From(await grants.RevokeAsync(caller.ToAuthor(), id, cancellationToken));

    private async Task<ApiResult<SessionView>> RequestAsync(StandingApprovalRequest request, ApiCaller caller, HttpContext context)
    {
        var grant = request.ToGrantRequest(caller.Actor);
        var planned = await requests.PlanAsync(grant, context.RequestAborted);
        var start = new SessionStartRequest(grant.Run) { Origin = grant.Run.Origin, Planned = planned };
        // A key replays only its own caller's response.
        var mark = caller.Idempotency is { } shared ? shared with { Route = $"{shared.Route} {caller.Actor.Subject}" } : null;
        return await starts.StartOrReplayAsync(context, start, mark);
    }
}

internal sealed record GrantListQuery : PageQuery
{
    [Description("Set to true to include expired and revoked grants")]
    public bool All { get; init; }
}
