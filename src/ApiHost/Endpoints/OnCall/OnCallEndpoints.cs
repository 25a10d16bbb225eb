using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.OnCall;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

/// <summary>Handles <c>GET /api/v1/on-call</c>, which reports who is currently on call and whether each on-call schedule can be read.</summary>
internal sealed class OnCallEndpoints(IOnCallDirectory schedules)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGroup("/api/v1/on-call").RequireAuthorization(AccessPolicies.Read)
            .MapGet("", ListOnCallSchedulesAsync,
                new RouteDoc("List on-call schedules and who is currently on call") { ResponseType = typeof(Page<OnCallNow>) });

    private async Task ListOnCallSchedulesAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
            new Page<OnCallNow>(schedules.GetSchedules(AuthenticatedCaller.FromContext(context).Actor.Tenant), null));
    }
}
