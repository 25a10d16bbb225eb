using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Endpoints for service accounts (docs/guides/sign-in.md). Any role can view accounts, and only admins can change them.</summary>
internal sealed class ServiceAccountEndpoints(
    IAccountStore store, IAccountDirectory directory, ServiceAccountEditor editor, AccessRevoker revoker, AccountOwnerChecker owners,
    ApiSettings settings)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/accounts").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapGet("", ListAsync).WithSummary("List service accounts, sorted by name");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a service account and its tokens. Token values are never returned");
        group.MapGet("/{id}/owner", CheckOwnerAsync).WithSummary("Check whether a service account's owner is a known person");
        group.MapGet("/agents", GetAgentStop).WithSummary("Check whether requests from AI agents are blocked, and why").WithQuery<NoQuery>();

        var admin = group.MapGroup("").RequireAuthorization(AccessPolicies.Admin);
        admin.MapPut("/{id}", PutAsync)
            .WithSummary("Create or replace a service account. Existing tokens remain valid")
            .WithRequestExample("""{"kind":"agent","owner":"olga","runbooks":["rb-disk-*"],"environments":["dev"],"starts_per_day":20}""")
            .ProducesErrors(ApiError.VersionConflict, ApiError.AccountsFull);
        admin.MapDelete("/{id}", DeleteAsync).WithSummary("Delete a service account and its tokens");
        admin.MapPost("/{id}/enable", EnableAsync).WithSummary("Enable a service account");
        admin.MapPost("/{id}/disable", DisableAsync)
            .WithSummary("Disable a service account. Its tokens are rejected until it is enabled again, and its runs that have changed nothing are withdrawn")
            .WithRequestExample("""{"reason":"token seen in a public log"}""");
        admin.MapPost("/agents/stop", StopAgentsAsync)
            .WithSummary("Block all requests from the tenant's AI agents. Their active runs continue")
            .WithRequestExample("""{"reason":"agents restart the same service repeatedly"}""");
        admin.MapPost("/agents/resume", ResumeAgentsAsync).WithSummary("Allow requests from the tenant's AI agents again");
    }

    // Read from the store, not the cache: a token's last use and the count of starts in the past day change with every request.
    private async Task<ApiResult<Page<ServiceAccount>>> ListAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ToPage((await store.LoadRegistryAsync(caller.Tenant, token)).Items.Values, account => account.Name, query.Value);

    private async Task<ApiResult<ServiceAccount>> GetAsync(string id, ApiCaller caller, CancellationToken token) =>
        ApiResults.OrNotFound(await FindAsync(id, caller, token), "account");

    private async Task<ApiResult<AccountOwner>> CheckOwnerAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is not { } account) return NamedResourceHelper.CreateNotFound("account");
        return new AccountOwner(account.Owner, settings.IsDevelopment ? null : await owners.FindWarningAsync(caller.Tenant, account.Owner));
    }

    private async Task<ApiResult<ServiceAccount>> PutAsync(
        string id, AccountRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        var account = request.ToAccount(id, caller.Actor);
        if (await FindOwnerErrorAsync(account, caller, token) is { } error) errors.Fail("owner", error);
        if (errors.HasErrors) return errors.ToRefusal();
        return ApiResults.From(await editor.PutAccountAsync(account, caller.ToAuthor(request.Version), request.ReadOnly));
    }

    private async Task<ApiResult<ServiceAccount>> DeleteAsync(string id, ApiCaller caller) =>
        await RevokeAccessAsync(await editor.RemoveAccountAsync(id, caller.ToAuthor()), caller);

    private async Task<ApiResult<ServiceAccount>> EnableAsync(string id, ApiCaller caller) =>
        ApiResults.From(await editor.EnableAccountAsync(id, caller.ToAuthor()));

    private async Task<ApiResult<ServiceAccount>> DisableAsync(string id, AccountReason request, ApiCaller caller) =>
        await RevokeAccessAsync(await editor.DisableAccountAsync(id, request.Reason, caller.ToAuthor()), caller);

    private ApiResult<AgentStopAnswer> GetAgentStop(ApiCaller caller) => AgentStopAnswer.FromStop(directory.GetAiAgentStop(caller.Tenant));

    private async Task<ApiResult<AgentStopAnswer>> StopAgentsAsync(AccountReason request, ApiCaller caller) =>
        AgentStopAnswer.FromStop(await editor.SetAiAgentStopAsync(request.Reason, caller.ToAuthor()));

    private async Task<ApiResult<AgentStopAnswer>> ResumeAgentsAsync(ApiCaller caller) =>
        AgentStopAnswer.FromStop(await editor.SetAiAgentStopAsync(null, caller.ToAuthor()));

    private async Task<ApiResult<ServiceAccount>> RevokeAccessAsync(EditResult<ServiceAccount> removed, ApiCaller caller)
    {
        if (removed.Refusal is { } refusal) return refusal;
        var revoked = await revoker.RevokeAsync(caller.ToAuthor(), CancellationToken.None);
        return removed.Item! with { Ended = revoked.Ended, ContinuingRuns = revoked.ContinuingRuns };
    }

    private async Task<string?> FindOwnerErrorAsync(ServiceAccount account, ApiCaller caller, CancellationToken token)
    {
        if (settings.IsDevelopment || account.Owner == caller.Actor.Person) return null;
        if ((await FindAsync(account.Name, caller, token))?.Owner == account.Owner) return null;
        return await owners.FindErrorAsync(caller.Tenant, account.Owner, hasProvider: !settings.HasOnlyBuiltInAccounts);
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context) =>
        (await FindAsync(NamedResourceHelper.GetResourceName(context), ApiCaller.From(context), context.RequestAborted))?.Version;

    private async Task<ServiceAccount?> FindAsync(string name, ApiCaller caller, CancellationToken token) =>
        (await store.LoadRegistryAsync(caller.Tenant, token)).Items.GetValueOrDefault(name);
}
