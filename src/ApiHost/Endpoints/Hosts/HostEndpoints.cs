using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The endpoints for the host inventory (docs/guides/hosts.md).</summary>
internal sealed class HostEndpoints(
    TargetEndpoints<InventoryHost> targets, IRegistryDirectory<InventoryHost> directory, HostEditor editor, IHostHistoryReader history,
    ServiceAccountAuthorizer limits, AccessMapProvider access, RunAuthorizer runs)
{
    private static readonly TargetRouteOptions Options = new("/api/v1/hosts", "host", "HostRequest")
    {
        NameOrder = NaturalStringComparer.Instance,
        PutErrorCodes =
            [ApiError.VersionConflict, ApiError.JumpHostInvalid, ApiError.InventoryFull, ApiError.UnknownCredential, ApiError.CredentialScope],
        DeleteErrorCodes = [ApiError.HostInUse, ApiError.VersionConflict],
    };

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = targets.Map<HostListQuery>(routes, Options);
        group.MapGet("/{id}/history", ListHistoryAsync)
            .WithSummary("List the steps that ran on a host in the last 30 days, newest first, even if the host has since been deleted");
        group.MapPost("/import", ImportAsync)
            .WithSummary("Import hosts from a file in a single transaction")
            .AcceptsContent("application/octet-stream")
            .ProducesErrors(ApiError.HostsNotImported)
            .RequireAuthorization(AccessPolicies.Admin);
        routes.MapGet("/api/v1/host-selection", SelectAsync)
            .WithSummary("List the hosts that a selector matches in an environment, or explain why none match")
            .RequireAuthorization(AccessPolicies.Read);
    }

    private async Task<ApiResult<HostSelectionAnswer>> SelectAsync(Query<HostSelectionQuery> query, ApiCaller caller)
    {
        var actor = caller.Actor;
        if (limits.CheckScope(actor, null, query.Value.Environment) is { } outOfScope) return outOfScope;
        var map = await access.GetMapAsync(actor.Tenant);
        var selection = HostSelector.SelectHosts(query.Value.Selector, directory.GetItems(actor.Tenant), query.Value.Environment);
        if (selection.Hosts.FirstOrDefault(host => !map.CanRead(actor, host)) is not { } hidden)
            return new HostSelectionAnswer([.. selection.Hosts.Select(host => host.Name)], selection.Problem);
        var denial = map.Check(actor, AccessPermission.RunCommands, AccessScope.ForTarget(TargetKindNames.Host, hidden.Name));
        return new HostSelectionAnswer([], denial?.Detail);
    }

    private async Task<ApiResult<Page<HostStep>>> ListHistoryAsync(
        string id, Query<HostHistoryQuery> query, ApiCaller caller, CancellationToken token)
    {
        var isKnown = directory.GetItems(caller.Tenant).ContainsKey(id)
            || !(await history.ListStepsAsync(caller.Tenant, id, false, 1, null, token)).Items.IsEmpty;
        if (!isKnown) return Refusal.Create(ApiError.NotFound, "The host was not found.");
        return await PaginationHelper.ReadPageAsync(async () =>
        {
            var page = await history.ListStepsAsync(caller.Tenant, id, query.Value.Failed, query.Value.Limit, query.Value.Cursor, token);
            var visible = await runs.FilterHistoryAsync(caller.Actor, id, page.Items, token);
            return page with { Items = [.. visible.Select(RedactIfOutOfScope)] };
        });

        HostStep RedactIfOutOfScope(HostStep step) =>
            limits.CanViewEnvironment(caller.Actor, step.Environment) ? step : OutOfScopeRedactor.RedactHostStep(step);
    }

    private async Task<ApiResult<HostImportAnswer>> ImportAsync(Query<HostImportQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await FileUploadReader.ReadOrWriteProblemAsync(context, HostFile.MaxBytes) is not { } bytes)
            return ApiResult<HostImportAnswer>.ProblemWritten;
        var options = query.Value.ToOptions();
        var file = HostFileReader.Read(bytes, query.Value.Format, options.EnvironmentAliases);
        var plan = await editor.ImportHostsAsync(file, options, query.Value.DryRun, caller.ToAuthor());
        if (plan.Problems.Length > 0) return Refusal.Create(ApiError.HostsNotImported, string.Join('\n', plan.Problems));
        return new HostImportAnswer
        {
            DryRun = query.Value.DryRun,
            Source = options.Source,
            Added = [.. plan.Added.Select(h => h.Name)],
            Changed = [.. plan.Changed.Select(c => new HostFieldsAnswer(c.Host.Name, c.Fields))],
            Missing = [.. plan.Missing.Select(h => h.Name)],
            Unchanged = plan.UnchangedCount,
            Warnings = [.. file.Warnings, .. plan.AccessWarnings],
        };
    }
}
