using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Keeps a read-only service account from the routes with which an operator acts on other people's runs. Routes that start a run are
/// allowed, because <see cref="ServiceAccountAuthorizer"/> checks their plans.
/// </summary>
internal static class ReadOnlyAccountGuard
{
    private const string CancelRoute = "/api/v1/executions/{id}/cancel";

    private static readonly FrozenSet<string> AllowedRoutes = FrozenSet.Create(
        StringComparer.Ordinal,
        "/api/v1/commands", "/api/v1/commands/preview", "/api/v1/executions", "/api/v1/executions/{id}/commands",
        "/api/v1/executions/{id}/commands/preview", "/api/v1/investigations", "/api/v1/investigations/{id}/close",
        "/api/v1/investigations/{id}/commands", "/api/v1/investigations/{id}/commands/preview", "/api/v1/runbook-proposals");

    private static readonly Refusal ReadOnlyRefusal = Refusal.Create(ApiError.AccountScope, "This service account can only read.");

    public static void ApplyToEndpoint(EndpointBuilder endpoint)
    {
        if (endpoint is not RouteEndpointBuilder { RoutePattern.RawText: { } pattern, RequestDelegate: { } next })
            return;
        var route = $"/{pattern.Trim('/')}";
        if (AllowedRoutes.Contains(route))
            return;

        endpoint.RequestDelegate = async context =>
        {
            if (await IsAllowedAsync(context, route))
                await next(context);
            else
                await ProblemResponseWriter.WriteAsync(context, ReadOnlyRefusal);
        };
    }

    private static async ValueTask<bool> IsAllowedAsync(HttpContext context, string route)
    {
        if (HttpMethods.IsGet(context.Request.Method) || !NeedsOperator(context.GetEndpoint()!))
            return true;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (!context.RequestServices.GetRequiredService<ServiceAccountAuthorizer>().IsReadOnly(actor))
            return true;
        return route == CancelRoute && await IsOwnRunAsync(context, actor);
    }

    private static bool NeedsOperator(Endpoint endpoint) => endpoint.Metadata.GetOrderedMetadata<AuthorizationPolicy>()
        .Any(policy => policy == AccessPolicies.Operator || policy == AccessPolicies.AnswerQuestions);

    private static async Task<bool> IsOwnRunAsync(HttpContext context, Actor actor)
    {
        if (!long.TryParse(NamedResourceHelper.GetResourceName(context), NumberStyles.None, CultureInfo.InvariantCulture, out var id) || id == 0)
            return false;
        var filter = new SessionFilter { Ids = [new(id)], RequestedBy = actor.Subject, Limit = 1 };
        var page = await context.RequestServices.GetRequiredService<ISessionReader>().ListRowsAsync(actor.Tenant, filter, context.RequestAborted);
        return !page.Items.IsEmpty;
    }
}
