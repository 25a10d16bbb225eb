using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Holds service accounts to runs in their own environments on every route about one run: what a run printed is for those who may act there. In lists
/// they see that others are there and how they stand.
/// </summary>
internal static class RunScope
{
    private const string Run = "/api/v1/executions/{id}";

    /// <summary>Guards the route, if it is about one run.</summary>
    public static void Guard(EndpointBuilder endpoint)
    {
        if (endpoint is not RouteEndpointBuilder { RoutePattern.RawText: { } pattern, RequestDelegate: { } next }
            || !$"/{pattern.Trim('/')}/".StartsWith(Run + "/", StringComparison.Ordinal)) return;
        endpoint.RequestDelegate = async context =>
        {
            if (await Refusal(context) is { } refusal) await ProblemAnswer.Write(context, refusal);
            else await next(context);
        };
    }

    private static async ValueTask<Refusal?> Refusal(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        if (ServiceAccount.NameOf(actor) is null) return null;
        var known = long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0;
        var services = context.RequestServices;
        // One that is not there is the route's to answer.
        return known && await services.GetRequiredService<ISessionReader>().Head(actor.Tenant, new SessionId(id), context.RequestAborted) is { } head
            ? services.GetRequiredService<AccountLimits>().Scope(actor, null, head.Environment)
            : null;
    }
}
