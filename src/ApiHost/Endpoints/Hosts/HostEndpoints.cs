using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The endpoints for the host inventory (docs/guides/hosts.md).</summary>
internal sealed class HostEndpoints(
    IRegistryDirectory<InventoryHost> directory, HostEditor editor, IHostHistoryReader history, EnvironmentAuthorizer scope,
    AccessMapProvider access, RunAuthorizer runs)
{
    private static readonly TargetRouteOptions<InventoryHost> Routes = new("/api/v1/hosts", "host", "HostRequest")
    {
        FilterParameters =
        [
            new("label", "Label conditions that must all match, such as role=web, site=fra|ams"),
            new("source", "Filter by import source"),
            new("text", "Search host names and addresses for this text"),
            new("missing", "Set to true to list only hosts that have been removed from the source they were imported from", Schema: QueryParameterDoc.BooleanSchema),
        ],
        ReadFilter = query => HostListFilter.FromQuery(query).Matches,
        NameOrder = NaturalStringComparer.Instance,
        PutErrorCodes =
            [ApiError.VersionConflict, ApiError.JumpHostInvalid, ApiError.InventoryFull, ApiError.UnknownCredential, ApiError.CredentialScope],
        DeleteErrorCodes = [ApiError.HostInUse, ApiError.VersionConflict],
    };

    private readonly TargetEndpoints<InventoryHost> _targets = new(Routes, editor, directory, scope, access);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = _targets.Map(routes);
        routes.MapGet("/api/v1/host-selection", ResolveHostSelectorAsync, new RouteDoc(
            "List the hosts that a selector matches in an environment, or explain why none match")
        {
            ResponseType = typeof(HostSelectionAnswer),
            QueryParameters = [new("selector", "A host selector in runbook syntax. Examples: web-1, web-2; role=web, site=fra; web-*; all",
                true), TargetEndpoints<InventoryHost>.EnvironmentParameter with { Required = true }],
        }).RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/{id}/history", ListHostHistoryAsync, new RouteDoc(
            "List the steps that ran on a host in the last 30 days, newest first, even if the host has since been deleted")
        {
            ResponseType = typeof(Page<HostStep>),
            QueryParameters = [new("failed", "Set to true to list only steps that failed on the host", Schema: QueryParameterDoc.BooleanSchema),
                .. QueryParameterDoc.PagingParameters],
        });
        group.MapPost("/import", ImportHostsAsync, new RouteDoc("Import hosts from a file in a single transaction")
        {
            ResponseType = typeof(HostImportAnswer),
            BodyMediaTypes = ["application/octet-stream"],
            QueryParameters = HostImportQueryReader.QueryParameters,
            ErrorCodes = [ApiError.HostsNotImported],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task ResolveHostSelectorAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (selector, environment) = (query.ReadText("selector"), query.GetEnum<TargetEnvironment>("environment"));
        if (selector is null) query.Fail<string>("selector", "is required");
        if (environment is null) query.Fail<string>("environment", "is required: " + WireNames<TargetEnvironment>.All);
        if (!await query.ValidateOrWriteProblemAsync() || await scope.RejectIfOutOfScopeAsync(context, environment!.Value)) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var map = await access.GetMapAsync(actor.Tenant);
        var selection = HostSelector.SelectHosts(selector!, directory.GetItems(actor.Tenant), environment.Value);
        if (selection.Hosts.FirstOrDefault(host => !map.CanRead(actor, host)) is { } hidden)
            selection = new([], map.Check(actor, AccessPermission.RunCommands, AccessScope.ForTarget(TargetKindNames.Host, hidden.Name))?.Detail);
        await ApiResponseWriter.WriteJsonAsync(
            context, StatusCodes.Status200OK, new HostSelectionAnswer([.. selection.Hosts.Select(h => h.Name)], selection.Problem));
    }

    private async Task ListHostHistoryAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (onlyFailed, limit, cursor) = (query.GetBoolean("failed", false), query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (_targets.Finder.FindCached(context) is null && (await history.ListStepsAsync(
            actor.Tenant, NamedResourceHelper.GetResourceName(context), false, 1, null, context.RequestAborted)).Items.IsEmpty)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The host was not found.");
            return;
        }

        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await history.ListStepsAsync(
                actor.Tenant, NamedResourceHelper.GetResourceName(context), onlyFailed, limit, cursor, context.RequestAborted);
            var visible = await runs.FilterHistoryAsync(actor, NamedResourceHelper.GetResourceName(context), page.Items, context.RequestAborted);
            return page with { Items = [.. visible.Select(s => scope.CanRead(actor, s.Environment) ? s : OutOfScopeRedactor.RedactHostStep(s))] };
        });
    }

    private async Task ImportHostsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (options, format, isDryRun) = HostImportQueryReader.Read(query);
        if (!await query.ValidateOrWriteProblemAsync() || await FileUploadReader.ReadOrWriteProblemAsync(context, HostFile.MaxBytes) is not { } bytes)
            return;
        var file = HostFileReader.Read(bytes, format, options.EnvironmentAliases);
        var plan = await editor.ImportHostsAsync(file, options, isDryRun, NamedResourceHelper.GetAuthor(context));
        if (plan.Problems.Length > 0)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.HostsNotImported, string.Join('\n', plan.Problems));
            return;
        }

        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new HostImportAnswer
        {
            DryRun = isDryRun,
            Source = options.Source,
            Added = [.. plan.Added.Select(h => h.Name)],
            Changed = [.. plan.Changed.Select(c => new HostFieldsAnswer(c.Host.Name, c.Fields))],
            Missing = [.. plan.Missing.Select(h => h.Name)],
            Unchanged = plan.UnchangedCount,
            Warnings = [.. file.Warnings, .. plan.AccessWarnings],
        });
    }
}
