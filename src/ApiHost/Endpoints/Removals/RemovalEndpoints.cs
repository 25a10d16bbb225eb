using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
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

    private static RouteHandlerBuilder MapPreview(IEndpointRouteBuilder routes, string collection, string noun, FindDependents find)
    {
        return routes.MapGet($"/api/v1/{collection}/{{id}}/removal", PreviewAsync).WithSummary($"Preview what deleting a {noun} would affect");

        async Task<ApiResult<RemovalPreview>> PreviewAsync(string id, ApiCaller caller, CancellationToken token)
        {
            if (await find(caller.Actor, id, token) is not { } found) return NamedResourceHelper.CreateNotFound(noun);
            return RemovalPreview.FromDependents(found);
        }
    }
}
