using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Removals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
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
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/credentials/{id}/usage", ListUsesAsync, new RouteDoc("List the resources that refer to a credential")
        {
            ResponseType = typeof(Page<CredentialReference>),
            QueryParameters = QueryParameterDoc.PagingParameters,
        }).RequireAuthorization(AccessPolicies.ListCredentials);
        routes.MapTypedGet("/api/v1/credentials/{id}/removal", PreviewRemovalAsync, new RouteDoc("Preview what deleting a credential would affect")
        {
            QueryParameters =
                [new("scope", "Consider only this environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All))],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task ListUsesAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync() || await FindOrWriteProblemAsync(context) is not { } item) return;
        var found = await dependents.ListDefinitionsAsync(AuthenticatedCaller.FromContext(context).Actor, item);
        var uses = found.Where(use => use.IsVisible).Select(use => new CredentialReference(use.Kind, use.Name));
        await PaginationHelper.WritePageAsync(
            context, () => Task.FromResult(PaginationHelper.CreatePage(uses, use => $"{use.Kind} {use.Name}", limit, cursor)));
    }

    private async Task<ApiResult<RemovalPreview>> PreviewRemovalAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var environment = query.GetEnum<TargetEnvironment>("scope");
        if (!await query.ValidateOrWriteProblemAsync() || await FindOrWriteProblemAsync(context) is not { } item)
            return ApiResult<RemovalPreview>.ProblemWritten;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return await dependents.PreviewAsync(actor, item with { Environment = environment }, context.RequestAborted);
    }

    private async Task<RemovedItem?> FindOrWriteProblemAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var id = NamedResourceHelper.GetResourceName(context);
        await NamedResourceHelper.RefreshIfMissingAsync(context, credentials);
        if (credentials.GetItems(actor.Tenant).TryGetValue(id, out var rows) && rows.Any(row => scope.CanRead(actor, row.Scope)))
            return new(RemovedItem.CredentialKind, id);
        await NamedResourceHelper.WriteNotFoundAsync(context, "credential");
        return null;
    }
}
