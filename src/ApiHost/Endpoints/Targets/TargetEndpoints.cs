using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>The routes that list, get, replace and delete the targets of one kind. Any role can read them. Only admins can change them.</summary>
internal sealed class TargetEndpoints<T>(
    TargetEditor<T> editor, TargetFinder<T> finder, IRegistryDirectory<T> directory, ServiceAccountAuthorizer limits, AccessMapProvider access,
    DependentFinder dependents, DependentRunService dependentRuns, CreateSessionHandler sessions)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    private readonly TargetRequestReader<T> _reader = new(editor.Schema);

    /// <summary>Maps the routes, and returns their group for the kind's other routes.</summary>
    public RouteGroupBuilder Map<TQuery>(IEndpointRouteBuilder routes, TargetRouteOptions options)
        where TQuery : TargetQuery<T>, new()
    {
        var group = routes.MapGroup(options.Path).RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapGet("", (Query<TQuery> query, ApiCaller caller) => ListAsync(query.Value, caller, options.NameOrder))
            .WithSummary($"List {options.Noun}s, sorted by name");
        group.MapGet("/{id}", GetAsync).WithSummary($"Get a {options.Noun}");
        var put = group.MapPut("/{id}", PutAsync)
            .WithSummary($"Create or replace a {options.Noun}")
            .AcceptsFields(options.RequestName, _reader.Fields)
            .ProducesErrors([.. options.PutErrorCodes, ApiError.SecondAdminRequired])
            .RequireAuthorization(AccessPolicies.Admin);
        if (options.BodyExample is { } example) put.WithRequestExample(example);
        group.MapGet("/{id}/removal", PreviewRemovalAsync)
            .WithSummary($"Preview what deleting a {options.Noun} would affect")
            .RequireAuthorization(AccessPolicies.Admin);
        var deleteRemark = options.DeleteRemark is null ? "" : ". " + options.DeleteRemark;
        group.MapDelete("/{id}", DeleteAsync)
            .WithSummary($"Delete a {options.Noun}{deleteRemark}")
            .ProducesErrors(options.DeleteErrorCodes)
            .RequireAuthorization(AccessPolicies.Admin);
        return group;
    }

    /// <summary>Starts the run that tests the connection to a target.</summary>
    public async Task<ApiResult<SessionView>> StartCheckAsync(string id, Func<T, TargetCheck> createCheck, string? ticket, HttpContext context)
    {
        var caller = ApiCaller.From(context);
        var found = await finder.FindAsync(caller.Actor, id, context.RequestAborted);
        if (found.Item is not { } target) return found.Refusal!;
        var check = createCheck(target);
        var origin = CreateSessionHandler.CreateOrigin(caller.Actor, check.Reason);
        var request = new SessionStartRequest(check.ToPlanRequest(caller.Actor, ticket)) { Origin = origin };
        return await sessions.StartOrReplayAsync(context, request, caller.Idempotency);
    }

    private async Task<ApiResult<Page<T>>> ListAsync(TargetQuery<T> query, ApiCaller caller, IComparer<string> order)
    {
        var map = await access.GetMapAsync(caller.Tenant);
        var environments = limits.ListReadableEnvironments(caller.Actor);
        var targets = query.Filter(directory.GetItems(caller.Tenant).Values)
            .Where(target => environments is null || environments.Contains(target.Environment))
            .Where(target => map.CanRead(caller.Actor, target));
        return PaginationHelper.ToPage(targets, target => target.Name, query, order);
    }

    private async Task<ApiResult<T>> GetAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (!directory.GetItems(caller.Tenant).ContainsKey(id)) await directory.RefreshAsync(token);
        return ApiResults.From(finder.FindCached(caller.Actor, id));
    }

    private async Task<ApiResult<T>> PutAsync(string id, JsonElement body, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        var (target, version) = _reader.Read(id, body, context, errors);
        if (errors.HasErrors) return errors.ToRefusal();
        return ApiResults.From(await editor.PutAsync(target, caller.ToAuthor(version)));
    }

    private async Task<ApiResult<RemovalPreview>> PreviewRemovalAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var found = await finder.FindAsync(caller.Actor, id, token);
        if (found.Item is not { } target) return found.Refusal!;
        return await dependents.PreviewAsync(caller.Actor, RemovedItem.ForTarget(target), token);
    }

    private async Task<ApiResult<T>> DeleteAsync(string id, ApiCaller caller)
    {
        var author = caller.ToAuthor();
        var edit = await editor.RemoveAsync(id, author);
        if (edit.Item is { } removed) await dependentRuns.WithdrawAsync(author, RemovedItem.ForTarget(removed));
        return ApiResults.From(edit);
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context)
    {
        await directory.RefreshAsync(context.RequestAborted);
        return directory.GetItems(ApiCaller.From(context).Tenant).GetValueOrDefault(NamedResourceHelper.GetResourceName(context))?.Version;
    }
}
