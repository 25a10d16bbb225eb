using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>A resource that refers to a credential.</summary>
/// <param name="Kind">The type of resource: <c>cluster</c>, <c>database</c>, <c>host</c>, <c>repository</c> or <c>runbook</c>.</param>
/// <param name="Name">The resource's name or ID.</param>
internal sealed record CredentialReference(string Kind, string Name);

/// <summary>The endpoints that show what would stop working if a credential were removed.</summary>
internal sealed class CredentialUsageEndpoints(
    IRegistryDirectory<ImmutableArray<Credential>> credentials, DependentFinder dependents, EnvironmentAuthorizer scope)
{
    private static readonly Refusal NotFound = NamedResourceHelper.CreateNotFound("credential");

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/credentials/{id}/usage", ListUsesAsync)
            .WithSummary("List the resources that refer to a credential")
            .RequireAuthorization(AccessPolicies.ListCredentials);
        routes.MapGet("/api/v1/credentials/{id}/removal", PreviewRemovalAsync)
            .WithSummary("Preview what deleting a credential would affect")
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task<ApiResult<Page<CredentialReference>>> ListUsesAsync(string id, Query<PageQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await FindAsync(id, caller, context) is not { } item) return NotFound;
        var found = await dependents.ListDefinitionsAsync(caller.Actor, item);
        var uses = found.Where(use => use.IsVisible).Select(use => new CredentialReference(use.Kind, use.Name));
        return PaginationHelper.ToPage(uses, use => $"{use.Kind} {use.Name}", query.Value);
    }

    private async Task<ApiResult<RemovalPreview>> PreviewRemovalAsync(
        string id, Query<CredentialRemovalQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await FindAsync(id, caller, context) is not { } item) return NotFound;
        return await dependents.PreviewAsync(caller.Actor, item with { Environment = query.Value.Scope }, context.RequestAborted);
    }

    private async Task<RemovedItem?> FindAsync(string id, ApiCaller caller, HttpContext context)
    {
        await NamedResourceHelper.RefreshIfMissingAsync(context, credentials);
        var isReadable = credentials.GetItems(caller.Tenant).TryGetValue(id, out var rows) && rows.Any(row => scope.CanRead(caller.Actor, row.Scope));
        return isReadable ? new(RemovedItem.CredentialKind, id) : null;
    }
}
