using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Removals;

/// <summary>The routes that preview the removal of a runbook, repository, service account or channel.</summary>
internal sealed class RemovalEndpoints(ConfigurationDependentFinder dependents)
{
    private delegate Task<IReadOnlyList<Dependent>?> FindDependents(Actor actor, string name, CancellationToken cancellationToken);

    public void Map(IEndpointRouteBuilder routes)
    {
        MapPreview(routes, "runbooks", "runbook", dependents.FindForRunbookAsync).RequireAuthorization(AccessPolicies.EditRunbooks);
        MapPreview(routes, "sources", "repository", dependents.FindForRepositoryAsync).RequireAuthorization(AccessPolicies.Admin);
        MapPreview(routes, "accounts", "service account", dependents.FindForAccountAsync).RequireAuthorization(AccessPolicies.Admin);
        MapPreview(routes, "notification-channels", "channel", dependents.FindForChannelAsync).RequireAuthorization(AccessPolicies.Admin);
    }

    private static IEndpointConventionBuilder MapPreview(IEndpointRouteBuilder routes, string collection, string noun, FindDependents find) =>
        routes.MapTypedGet(
            $"/api/v1/{collection}/{{id}}/removal", context => PreviewAsync(context, noun, find),
            new RouteDoc($"Preview what deleting a {noun} would affect"));

    private static async Task<ApiResult<RemovalPreview>> PreviewAsync(HttpContext context, string noun, FindDependents find)
    {
        var found = await find(AuthenticatedCaller.FromContext(context).Actor, NamedResourceHelper.GetResourceName(context), context.RequestAborted);
        return found is null ? NamedResourceHelper.CreateNotFound(noun) : RemovalPreview.FromDependents(found);
    }
}
