using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Endpoints for credential metadata, and the only endpoint that accepts a credential value (docs/guides/secrets.md). No endpoint ever
/// returns a value.
/// </summary>
internal sealed class CredentialEndpoints(
    CredentialEditor editor,
    IRegistryDirectory<ImmutableArray<Credential>> directory,
    ICredentialLedger ledger,
    EnvironmentAuthorizer environmentAuthorizer,
    RunAuthorizer runs,
    DependentRunService dependentRuns,
    TimeProvider time
)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/credentials").RequireAuthorization(AccessPolicies.ListCredentials);
        group.EnforceIfMatch(async context => (await FindStoredCredentialsAsync(context)).Select(c => (long?)c.Version).Max());
        group.MapGet("", List).WithSummary("List credentials, with one entry for each credential and environment. Secret values are never returned");
        group.MapGet("/leases", ListLeasesAsync).WithSummary("List credential leases, newest first");
        group.MapPut("/{id}", PutAsync)
            .WithSummary("Save a credential. Send the value in the request body, or specify its Vault location in the query parameters")
            .WithGuard(SecureTransportGuard.Check).AcceptsContent("application/octet-stream")
            .ProducesErrors(ApiError.InsecureTransport, ApiError.CredentialStore)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapDelete("/{id}", DeleteAsync).WithSummary("Delete a credential and its values").RequireAuthorization(AccessPolicies.Admin);
    }

    private ApiResult<Page<Credential>> List(Query<PageQuery> query, ApiCaller caller)
    {
        var credentials = directory.GetItems(caller.Tenant).Values.SelectMany(rows => rows);
        var readable = credentials.Where(c => environmentAuthorizer.CanRead(caller.Actor, c.Scope));
        return PaginationHelper.ToPage(readable, c => $"{c.CredentialId} {(int)c.Scope}", query.Value);
    }

    private Task<ApiResult<Page<CredentialLease>>> ListLeasesAsync(Query<LeaseQuery> query, ApiCaller caller, HttpContext context) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var run = query.Value.SessionId is { } number ? new SessionId(number) : (SessionId?)null;
            var filter = new LeaseFilter(run, query.Value.Gaps, query.Value.CredentialId);
            var page = await ledger.ListLeasesAsync(caller.Tenant, filter, query.Value.Limit, query.Value.Cursor, context.RequestAborted);
            var visible = await runs.FilterAsync(caller.Actor, page.Items, lease => lease.SessionId, context.RequestAborted);
            return page with { Items = await environmentAuthorizer.FilterByReadableSessionAsync(context, visible, lease => lease.SessionId) };
        });

    private async Task<ApiResult<Credential>> PutAsync(string id, Query<PutCredentialQuery> query, ApiCaller caller, HttpContext context)
    {
        var credential = query.Value.ToCredential(id, caller, time.GetUtcNow());
        var isLocal = credential.Source == CredentialSource.Local;
        if (!isLocal && context.Request.ContentLength is > 0)
            return FieldErrors.Refuse("value", "must be empty for a credential that is stored in Vault");
        SecretBuffer? value = null;
        try
        {
            if (isLocal && (value = await SecretBodyReader.ReadSecretOrWriteProblemAsync(context)) is null)
                return ApiResult<Credential>.ProblemWritten;
            return ApiResults.From(await editor.PutCredentialAsync(caller.ToAuthor(), credential, value, context.RequestAborted));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            return Refusal.Create(ApiError.CredentialStore, e.Message);
        }
        finally
        {
            value?.Wipe();
        }
    }

    // Returns the stored rows of the requested credential, limited to one environment if the request specifies a scope.
    private async Task<IReadOnlyList<Credential>> FindStoredCredentialsAsync(HttpContext context)
    {
        var id = NamedResourceHelper.GetResourceName(context);
        var stored = await editor.FindCredentialRowsAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, id, scope: null, context.RequestAborted);
        return context.Request.Query["scope"] is [{ } scope]
            ? [.. stored.Where(c => WireNames<TargetEnvironment>.GetName(c.Scope) == scope)]
            : stored;
    }

    private async Task<ApiResult<Credential>> DeleteAsync(string id, Query<DeleteCredentialQuery> query, ApiCaller caller, CancellationToken token)
    {
        var scope = query.Value.Scope;
        var edit = await editor.RemoveCredentialAsync(caller.ToAuthor(), id, scope, token);
        if (edit.Item is { } removed)
            await dependentRuns.WithdrawAsync(caller.ToAuthor(), new(RemovedItem.CredentialKind, removed.CredentialId, scope));
        return ApiResults.From(edit);
    }
}
