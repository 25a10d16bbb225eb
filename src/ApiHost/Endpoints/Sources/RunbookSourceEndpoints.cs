using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Queries;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>Confirms that the push notification was accepted and that the repository will be synced.</summary>
internal sealed record PushAnswer(bool Accepted);

/// <summary>
/// The endpoints for a tenant's runbook repositories (docs/guides/importing-runbooks.md). Any role can read the repositories. Only admins can
/// change them.
/// </summary>
internal sealed class RunbookSourceEndpoints(ISourceStore store, ISourceDirectory directory, RunbookSourceEditor editor, IGrainFactory grains)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/pushes/{id}", ReceivePushAsync)
            .WithSummary("Receive a push notification from a Git server. The request body is ignored")
            .AcceptsAnyJson().WithRequestExample("{}").WithStatus(StatusCodes.Status202Accepted)
            .AllowAnonymous();
        var group = routes.MapGroup("/api/v1/sources").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(async context =>
            (await FindAsync(NamedResourceHelper.GetResourceName(context), ApiCaller.From(context), context.RequestAborted))?.Version);
        group.MapGet("", ListAsync).WithSummary("List runbook repositories, sorted by name");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a repository and its sync status");
        group.MapPut("/{id}", PutAsync)
            .WithSummary("Add or update a runbook repository")
            .WithRequestExample("""{"url":"https://git.example/ops/runbooks.git","ref":"main","path":"runbooks"}""")
            .ProducesErrors(ApiError.SourcesFull, ApiError.UnknownCredential)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/{id}/look", SyncAsync)
            .WithSummary("Sync a repository now and wait for the result")
            .RequireAuthorization(AccessPolicies.PreviewPlans);
        group.MapDelete("/{id}", DeleteAsync).WithSummary("Remove a repository. Its runbooks are kept").RequireAuthorization(AccessPolicies.Admin);
    }

    // Read from the store instead of the in-memory cache, because the sync status changes with every commit.
    private async Task<ApiResult<Page<RunbookSource>>> ListAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ToPage((await store.LoadRegistryAsync(caller.Tenant, token)).Items.Values, source => source.Name, query.Value);

    private async Task<ApiResult<RunbookSource>> GetAsync(string id, ApiCaller caller, CancellationToken token) =>
        ApiResults.OrNotFound(await FindAsync(id, caller, token), "repository");

    private async Task<ApiResult<RunbookSource>> PutAsync(string id, SourceRequest request, ApiCaller caller) =>
        ApiResults.From(await editor.PutSourceAsync(request.ToSource(id), caller.ToAuthor(request.Version)));

    private async Task<ApiResult<RunbookSource>> DeleteAsync(string id, ApiCaller caller) =>
        ApiResults.From(await editor.RemoveSourceAsync(id, caller.ToAuthor()));

    private async Task<ApiResult<RunbookSource>> SyncAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is { } source) await GetSourceSyncGrain(source).SyncRepositoryAsync(minInterval: null);
        return await GetAsync(id, caller, token);
    }

    private async Task<ApiResult<PushAnswer>> ReceivePushAsync(string id)
    {
        if (directory.FindByPushId(id) is not { } source) return NamedResourceHelper.CreateNotFound("source");
        // This call only triggers the sync. The Git server does not wait for the result.
        await GetSourceSyncGrain(source).OnPushReceivedAsync();
        return new PushAnswer(true);
    }

    private async Task<RunbookSource?> FindAsync(string id, ApiCaller caller, CancellationToken token) =>
        (await store.LoadRegistryAsync(caller.Tenant, token)).Items.GetValueOrDefault(id);

    private ISourceFollower GetSourceSyncGrain(RunbookSource source) =>
        grains.GetGrain<ISourceFollower>(SourceGrainKey.Create(source.Tenant, source.Name));
}
