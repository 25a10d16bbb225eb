using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The endpoints for the host inventory (docs/guides/hosts.md). Any role can read the inventory. Only admins can change it.</summary>
internal sealed class HostRoutes(IRegistryDirectory<InventoryHost> directory, HostEditor editor, IHostHistory history, EnvironmentScope scope)
{
    private static readonly Field Environment = new("environment", "Filter by environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All));

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/hosts").RequireAuthorization(AccessPolicies.Read);
        group.GuardVersions(VersionOf);
        group.Get("", List, new RouteDoc("List hosts, sorted by name")
        {
            Answer = typeof(Page<InventoryHost>),
            Query =
            [
                Environment, new("label",
                    "Label conditions that must all match, such as role=web, site=fra|ams"), new("source", "Filter by import source"),
                new("text", "Search host names and addresses for this text"),
                new("missing", "Set to true to list only hosts that are missing from their import source", Schema: Field.Boolean),
                .. Field.Page,
            ],
        });
        routes.Get("/api/v1/host-selection", Select, new RouteDoc(
            "List the hosts that a selector matches in an environment, or explain why none match")
        {
            Answer = typeof(HostSelectionAnswer),
            Query = [new("selector", "A host selector in runbook syntax. Examples: web-1, web-2; role=web, site=fra; web-*; all",
                true), Environment with { Required = true }],
        }).RequireAuthorization(AccessPolicies.Read);
        group.Get("/{id}", Show, new RouteDoc("Get a host") { Answer = typeof(InventoryHost) });
        group.Get("/{id}/history", History, new RouteDoc(
            "List the steps that ran on a host in the last 30 days, newest first. This also works for deleted hosts")
        {
            Answer = typeof(Page<HostStep>),
            Query = [new("failed", "Set to true to list only steps that failed on the host", Schema: Field.Boolean), .. Field.Page],
        });
        group.Put("/{id}", Put, new RouteDoc("Create or replace a host")
        {
            Answer = typeof(InventoryHost),
            Body = new("HostRequest", static body => HostBody.Read("", body)),
            Codes =
            [
                ApiError.VersionConflict, ApiError.JumpHostInvalid, ApiError.InventoryFull, ApiError.UnknownCredential, ApiError.CredentialScope,
            ],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Delete("/{id}", Remove,
                new RouteDoc("Delete a host") { Answer = typeof(InventoryHost), Codes = [ApiError.HostInUse, ApiError.VersionConflict] })
            .RequireAuthorization(AccessPolicies.Admin);
        group.Post("/import", Import, new RouteDoc("Import hosts from a file in a single transaction")
        {
            Answer = typeof(HostImportAnswer),
            BodyTypes = ["application/octet-stream"],
            Query = HostImportQuery.Fields,
            Codes = [ApiError.HostsNotImported],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var filter = HostFilter.Read(query);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        var environments = scope.GetEnvironments(actor);
        var hosts = directory.Of(actor.Tenant).Values.Where(h => environments.Contains(h.Environment) && filter.Fits(h));
        await Paging.Answer(context, () => Task.FromResult(HostPage.Cut(hosts, limit, cursor)));
    }

    private async Task Select(HttpContext context)
    {
        var query = new Query(context);
        var (selector, environment) = (query.Text("selector"), query.OneOf<TargetEnvironment>("environment"));
        if (selector is null) query.Fail<string>("selector", "is required");
        if (environment is null) query.Fail<string>("environment", "is required: " + WireNames<TargetEnvironment>.All);
        if (!await query.IsGood() || await scope.RefuseAsync(context, environment!.Value)) return;
        var selection = HostSelector.Select(selector!, directory.Of(Caller.Of(context).Actor.Tenant), environment.Value);
        await Answer.Json(context, StatusCodes.Status200OK, new HostSelectionAnswer([.. selection.Hosts.Select(h => h.Name)], selection.Problem));
    }

    private async Task Show(HttpContext context)
    {
        var host = Find(context);
        if (host is null || !await scope.RefuseAsync(context, host.Environment)) await Named.Show(context, host, "host");
    }

    private async Task History(HttpContext context)
    {
        var query = new Query(context);
        var (onlyFailed, limit, cursor) = (query.Flag("failed", false), query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        if (Find(context) is null && (await history.Read(actor.Tenant, Named.NameOf(context), false, 1, null, context.RequestAborted)).Items.IsEmpty)
        {
            await ProblemAnswer.Write(context, ApiError.NotFound, "The host was not found.");
            return;
        }

        await Paging.Answer(context, async () =>
        {
            var page = await history.Read(actor.Tenant, Named.NameOf(context), onlyFailed, limit, cursor, context.RequestAborted);
            return page with { Items = [.. page.Items.Select(s => scope.CanRead(actor, s.Environment) ? s : RestrictedViews.Of(s))] };
        });
    }

    private async Task Put(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (host, version) = HostBody.Read(Named.NameOf(context), body);
        if (!await body.IsGood(context)) return;
        await Named.Write(context, await editor.Put(host, Named.AuthorOf(context, version)));
    }

    private async Task Remove(HttpContext context) =>
        await Named.Write(context, await editor.Remove(Named.NameOf(context), Named.AuthorOf(context)));

    private async Task Import(HttpContext context)
    {
        var query = new Query(context);
        var (options, format, isDryRun) = HostImportQuery.Read(query);
        if (!await query.IsGood() || await FileBody.Read(context, HostFile.MaxBytes) is not { } bytes) return;
        var file = HostFileReader.Read(bytes, format, options.Environments);
        var plan = await editor.Import(file, options, isDryRun, Named.AuthorOf(context));
        if (plan.Problems.Length > 0)
        {
            await ProblemAnswer.Write(context, ApiError.HostsNotImported, string.Join('\n', plan.Problems));
            return;
        }

        await Answer.Json(context, StatusCodes.Status200OK, new HostImportAnswer
        {
            DryRun = isDryRun,
            Source = options.Source,
            Added = [.. plan.Added.Select(h => h.Name)],
            Changed = [.. plan.Changed.Select(c => new HostFieldsAnswer(c.Host.Name, c.Fields))],
            Missing = [.. plan.Missing.Select(h => h.Name)],
            Unchanged = plan.Unchanged,
            Warnings = file.Warnings,
        });
    }

    private async Task<long?> VersionOf(HttpContext context)
    {
        await directory.Refresh(context.RequestAborted);
        return Find(context)?.Version;
    }

    private InventoryHost? Find(HttpContext context) => directory.Of(Caller.Of(context).Actor.Tenant).GetValueOrDefault(Named.NameOf(context));
}
