using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Endpoints for service accounts (docs/guides/service-accounts.md). Any caller with read access can view accounts; only admins can change
/// them.
/// </summary>
internal sealed class AccountRoutes(
    IAccountStore store,
    IAccountDirectory directory,
    AccountEditor editor,
    AccountTokenRoutes tokens,
    WallClock clock
)
{
    private static readonly BodyDoc Reason = new("AccountReason", static body => ReasonIn(body));

    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .Get("/api/v1/me", Me, new RouteDoc("Get the current caller, including a service account's permissions") { Answer = typeof(MeAnswer) })
            .RequireAuthorization(AccessPolicies.Read);
        tokens.Map(routes);
        var group = routes.MapGroup("/api/v1/accounts").RequireAuthorization(AccessPolicies.Read);
        group.GuardVersions(async context => (await Find(context))?.Version);
        group.Get("", List, new RouteDoc("List service accounts, sorted by name") { Answer = typeof(Page<ServiceAccount>), Query = Field.Page });
        group.Get("/{id}", Show, new RouteDoc("Get a service account and its tokens. Token values are never returned") { Answer = typeof(ServiceAccount) });
        group
            .Put(
                "/{id}",
                Put,
                new RouteDoc("Create or replace a service account. Existing tokens remain valid")
                {
                    Answer = typeof(ServiceAccount),
                    Body = new("AccountRequest", body => AccountBody.Read("", body, Actor.System(new("")), clock.Time.GetUtcNow())),
                    BodyExample = """{"kind":"agent","owner":"olga","runbooks":["rb-disk-*"],"environments":["dev"],"starts_per_day":20}""",
                    Codes = [ApiError.VersionConflict, ApiError.AccountsFull],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Delete("/{id}", Remove, new RouteDoc("Delete a service account and its tokens") { Answer = typeof(ServiceAccount) })
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post("/{id}/enable", Enable, new RouteDoc("Enable a service account") { Answer = typeof(ServiceAccount) })
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post(
                "/{id}/disable",
                Disable,
                new RouteDoc("Disable a service account. Its tokens are rejected until it is enabled again, but its active runs continue")
                {
                    Answer = typeof(ServiceAccount),
                    Body = Reason,
                    BodyExample = """{"reason":"token seen in a public log"}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group.Get("/agents", Agents, new RouteDoc("Check whether requests from AI agents are blocked, and why") { Answer = typeof(AgentStopAnswer) });
        group.Post("/agents/stop", Stop, new RouteDoc("Block all requests from the tenant's AI agents. Their active runs continue")
        {
            Answer = typeof(AgentStopAnswer),
            Body = Reason,
            BodyExample = """{"reason":"agents restart the same service repeatedly"}""",
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Post("/agents/resume", Resume, new RouteDoc("Allow requests from the tenant's AI agents again") { Answer = typeof(AgentStopAnswer) })
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task Me(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        var caller = Caller.Of(context);
        var actor = caller.Actor;
        var account = ServiceAccount.NameOf(actor) is { } name
            ? (await store.Load(actor.Tenant, context.RequestAborted)).Items.GetValueOrDefault(name)
            : null;
        await Answer.Json(context, StatusCodes.Status200OK, new MeAnswer
        {
            Subject = actor.Subject,
            Tenant = actor.Tenant.Value,
            Roles = actor.Roles,
            Source = actor.Source,
            Owner = actor.Owner,
            ExpiresAt = caller.Expires,
            Account = account,
        });
    }

    // Read from the store, not the cache: a token's last use and the count of starts in the past day change with every request.
    private async Task List(HttpContext context) =>
        await Paging.Answer(context, (await store.Load(Caller.Of(context).Actor.Tenant, context.RequestAborted)).Items.Values, a => a.Name);

    private async Task Show(HttpContext context) => await Named.Show(context, await Find(context), "account");

    private async Task<ServiceAccount?> Find(HttpContext context) =>
        (await store.Load(Caller.Of(context).Actor.Tenant, context.RequestAborted)).Items.GetValueOrDefault(Named.NameOf(context));

    private async Task Put(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (account, version) = AccountBody.Read(Named.NameOf(context), body, Caller.Of(context).Actor, clock.Time.GetUtcNow());
        if (await body.IsGood(context)) await Named.Write(context, await editor.Put(account, Named.AuthorOf(context, version)));
    }

    private async Task Remove(HttpContext context) => await Named.Write(context, await editor.Remove(Named.NameOf(context), Named.AuthorOf(context)));

    private async Task Enable(HttpContext context) => await Named.Write(context, await editor.Enable(Named.NameOf(context), Named.AuthorOf(context)));

    private async Task Disable(HttpContext context)
    {
        if (await ReadReason(context) is { } reason)
            await Named.Write(context, await editor.Disable(Named.NameOf(context), reason, Named.AuthorOf(context)));
    }

    private async Task Agents(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        await Answer.Json(context, StatusCodes.Status200OK, AgentStopAnswer.Of(directory.AgentStop(Caller.Of(context).Actor.Tenant)));
    }

    private async Task Stop(HttpContext context)
    {
        if (await ReadReason(context) is { } reason)
            await Answer.Json(context, StatusCodes.Status200OK, AgentStopAnswer.Of(await editor.StopAgents(reason, Named.AuthorOf(context))));
    }

    private async Task Resume(HttpContext context) =>
        await Answer.Json(context, StatusCodes.Status200OK, AgentStopAnswer.Of(await editor.StopAgents(null, Named.AuthorOf(context))));

    private static async ValueTask<string?> ReadReason(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return null;
        var reason = ReasonIn(body);
        return await body.IsGood(context) ? reason : null;
    }

    private static string? ReasonIn(JsonBody body) => body.MaskedText("reason", "The reason", AccountRules.MaxText, required: true);
}
