using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sources;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>A resource that refers to a credential.</summary>
/// <param name="Kind">The type of resource: <c>cluster</c>, <c>database</c>, <c>host</c>, <c>repository</c> or <c>runbook</c>.</param>
/// <param name="Name">The resource's name or ID.</param>
internal sealed record CredentialReference(string Kind, string Name);

/// <summary>Handles <c>GET /api/v1/credentials/{id}/usage</c>, which shows what would stop working if a credential were removed.</summary>
internal sealed class CredentialUsageEndpoints(
    IRegistryDirectory<ImmutableArray<Credential>> credentials, InventoryDirectory inventory, ISourceDirectory sources, IGrainFactory grains,
    EnvironmentAuthorizer scope, AccessMapProvider access)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/v1/credentials/{id}/usage", ListUsesAsync, new RouteDoc("List the resources that refer to a credential")
        {
            ResponseType = typeof(Page<CredentialReference>),
            QueryParameters = QueryParameterDoc.PagingParameters,
        }).RequireAuthorization(AccessPolicies.ListCredentials);

    private async Task ListUsesAsync(HttpContext context)
    {
        var (actor, id) = (AuthenticatedCaller.FromContext(context).Actor, NamedResourceHelper.GetResourceName(context));
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await NamedResourceHelper.RefreshIfMissingAsync(context, credentials);
        if (!credentials.GetItems(actor.Tenant).Values.SelectMany(rows => rows).Any(c => c.CredentialId == id && scope.CanRead(actor, c.Scope)))
        {
            await NamedResourceHelper.WriteNotFoundAsync(context, "credential");
            return;
        }

        var runbooks = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).ListRunbooksAsync();
        var map = await access.GetMapAsync(actor.Tenant);
        CredentialReference[] uses =
        [
            .. ListTargets(map, actor, id),
            .. sources.GetItems(actor.Tenant).Values.Where(s => s.Credential == id || s.KeyCredential == id)
                .Select(s => new CredentialReference("repository", s.Name)),
            .. runbooks.Where(r => r.CredentialIds?.Contains(id) == true && map.CanRead(actor, r))
                .Select(r => new CredentialReference("runbook", r.RunbookId)),
        ];
        await PaginationHelper.WritePageAsync(
            context, () => Task.FromResult(PaginationHelper.CreatePage(uses, use => $"{use.Kind} {use.Name}", limit, cursor)));
    }

    private IEnumerable<CredentialReference> ListTargets(AccessMap map, Actor actor, string id) => inventory.GetSnapshot(actor.Tenant).ListAll()
        .Where(target => TargetKinds.ListCredentialIds(target).Contains(id, StringComparer.Ordinal) && scope.CanRead(actor, target.Environment))
        .Where(target => map.CanRead(actor, target))
        .Select(target => new CredentialReference(target.Kind, target.Name));
}
