using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Queries;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>Confirms that the push notification was accepted and that the repository will be synced.</summary>
internal sealed record PushAnswer(bool Accepted);

/// <summary>
/// The endpoints for a tenant's runbook repositories (docs/guides/git-repositories.md). Any role can read the repositories. Only admins can
/// change them.
/// </summary>
internal sealed class SourceRoutes(ISourceStore store, ISourceDirectory directory, SourceEditor editor, IGrainFactory grains)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.Post("/pushes/{id}", Pushed, new RouteDoc("Receive a push notification from a Git server. The request body is ignored")
        {
            Status = 202,
            Answer = typeof(PushAnswer),
            Body = BodyDoc.Foreign,
            BodyExample = "{}",
        }).AllowAnonymous();
        var group = routes.MapGroup("/api/v1/sources").RequireAuthorization(AccessPolicies.Read);
        group.GuardVersions(async context => (await Find(context))?.Version);
        group.Get("", List, new RouteDoc("List runbook repositories, sorted by name")
        {
            Answer = typeof(Page<RunbookSource>),
            Query = Field.Page,
        });
        group.Get("/{id}", Show, new RouteDoc("Get a repository and its sync status") { Answer = typeof(RunbookSource) });
        group.Put("/{id}", Put, new RouteDoc("Add or update a runbook repository")
        {
            Answer = typeof(RunbookSource),
            Body = new("SourceRequest", static body => SourceBody.Read("", body)),
            BodyExample = SourceBody.Example,
            Codes = [ApiError.VersionConflict, ApiError.SourcesFull, ApiError.UnknownCredential],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Post("/{id}/look", Look, new RouteDoc("Sync a repository now and wait for the result") { Answer = typeof(RunbookSource) })
            .RequireAuthorization(AccessPolicies.Plans);
        group.Delete("/{id}", Remove, new RouteDoc("Remove a repository. Its runbooks are kept")
        {
            Answer = typeof(RunbookSource),
            Codes = [ApiError.VersionConflict],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    // Read from the store instead of the in-memory cache, because the sync status changes with every commit.
    private async Task List(HttpContext context) =>
        await Paging.Answer(context, (await store.Load(Caller.Of(context).Actor.Tenant, context.RequestAborted)).Items.Values, s => s.Name);

    private async Task Show(HttpContext context) => await Named.Show(context, await Find(context), "repository");

    private async Task<RunbookSource?> Find(HttpContext context) =>
        (await store.Load(Caller.Of(context).Actor.Tenant, context.RequestAborted)).Items.GetValueOrDefault(Named.NameOf(context));

    private async Task Put(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (source, version) = SourceBody.Read(Named.NameOf(context), body);
        if (await body.IsGood(context)) await Named.Write(context, await editor.Put(source, Named.AuthorOf(context, version)));
    }

    private async Task Remove(HttpContext context) => await Named.Write(context, await editor.Remove(Named.NameOf(context), Named.AuthorOf(context)));

    private async Task Look(HttpContext context)
    {
        if (await Find(context) is { } source) await Follower(source).Look(rest: null);
        await Show(context);
    }

    private async Task Pushed(HttpContext context)
    {
        if (directory.Pushed(Named.NameOf(context)) is not { } source)
        {
            await Named.Missing(context, "source");
            return;
        }

        // This call only triggers the sync. The Git server does not wait for the result.
        await Follower(source).Pushed();
        await Answer.Json(context, StatusCodes.Status202Accepted, new PushAnswer(true));
    }

    private ISourceFollower Follower(RunbookSource source) => grains.GetGrain<ISourceFollower>(SourceKey.Of(source.Tenant, source.Name));
}
