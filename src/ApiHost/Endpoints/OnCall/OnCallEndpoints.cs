using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.OnCall;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

/// <summary>Handles <c>GET /api/v1/on-call</c>, which reports who is currently on call and whether each on-call schedule can be read.</summary>
internal sealed class OnCallEndpoints(IOnCallDirectory schedules)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/on-call", List)
        .WithSummary("List on-call schedules and who is currently on call")
        .WithQuery<NoQuery>()
        .RequireAuthorization(AccessPolicies.Read);

    private ApiResult<Page<OnCallNow>> List(ApiCaller caller) => new Page<OnCallNow>(schedules.GetSchedules(caller.Tenant), null);
}
