using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.OnCall;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

/// <summary>Handles <c>GET /api/v1/on-call</c>, which reports who is currently on call and whether each on-call schedule can be read.</summary>
internal sealed class OnCallRoute(IOnCallSchedules schedules)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGroup("/api/v1/on-call").RequireAuthorization(AccessPolicies.Read)
            .Get("", Handle, new RouteDoc("List on-call schedules and who is currently on call") { Answer = typeof(Page<OnCallNow>) });

    private async Task Handle(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        await Answer.Json(context, StatusCodes.Status200OK, new Page<OnCallNow>(schedules.Of(Caller.Of(context).Actor.Tenant), null));
    }
}
