using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Restricts service accounts to sessions in their own environments on every single-session route, because output is only for callers who
/// may act in that environment. Lists still show the identity and state of other sessions.
/// </summary>
internal static class SessionEnvironmentGuard
{
    private const string SessionRoutePrefix = "/api/v1/executions/{id}";

    /// <summary>Adds the environment check to the endpoint if its route identifies a single session.</summary>
    public static void ApplyToEndpoint(EndpointBuilder endpoint)
    {
        if (endpoint is not RouteEndpointBuilder { RoutePattern.RawText: { } pattern, RequestDelegate: { } next }
            || !$"/{pattern.Trim('/')}/".StartsWith(SessionRoutePrefix + "/", StringComparison.Ordinal))
            return;
        endpoint.RequestDelegate = async context =>
        {
            if (await CheckEnvironmentAccessAsync(context) is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
            else await next(context);
        };
    }

    private static async ValueTask<Refusal?> CheckEnvironmentAccessAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (ServiceAccount.GetAccountName(actor) is null) return null;
        var services = context.RequestServices;
        // If the session does not exist, let the endpoint write its own not-found response.
        return RequestSessionResolver.ParseId(context) is { } id && await services.GetRequiredService<ISessionReader>()
            .GetSessionHeadAsync(actor.Tenant, id, context.RequestAborted) is { } head
            ? services.GetRequiredService<ServiceAccountAuthorizer>().CheckScope(actor, null, head.Environment)
            : null;
    }
}
