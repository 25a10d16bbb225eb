using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Removals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Removals;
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
    TargetRouteOptions<T> options, TargetEditor<T> editor, IRegistryDirectory<T> directory, EnvironmentAuthorizer scope, AccessMapProvider access)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    public static QueryParameterDoc EnvironmentParameter =>
        new("environment", "Filter by environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All));

    public TargetFinder<T> Finder { get; } = new(editor.Schema, directory, scope);

    /// <summary>Maps the routes, and returns their group for the kind's other routes.</summary>
    public RouteGroupBuilder Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup(options.Path).RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapTypedGet("", ListAsync, new RouteDoc($"List {options.Noun}s, sorted by name")
        {
            QueryParameters = [EnvironmentParameter, .. options.FilterParameters, .. QueryParameterDoc.PagingParameters],
        });
        group.MapTypedGet("/{id}", GetAsync, new RouteDoc($"Get a {options.Noun}"));
        group.MapTypedPut("/{id}", PutAsync, new RouteDoc($"Create or replace a {options.Noun}")
        {
            Body = new(options.RequestName, body => TargetRequestReader.Read(editor.Schema, "", body)),
            BodyExample = options.BodyExample,
            ErrorCodes = [.. options.PutErrorCodes, ApiError.SecondAdminRequired],
        }).RequireAuthorization(AccessPolicies.Admin);
        var deleteRemark = options.DeleteRemark is null ? "" : ". " + options.DeleteRemark;
        var dependents = routes.ServiceProvider.GetRequiredService<DependentFinder>();
        var dependentRuns = routes.ServiceProvider.GetRequiredService<DependentRunService>();
        group.MapTypedGet("/{id}/removal", context => PreviewRemovalAsync(context, dependents),
            new RouteDoc($"Preview what deleting a {options.Noun} would affect")).RequireAuthorization(AccessPolicies.Admin);
        group.MapTypedDelete("/{id}", context => DeleteAsync(context, dependentRuns), new RouteDoc($"Delete a {options.Noun}{deleteRemark}")
        {
            ErrorCodes = options.DeleteErrorCodes,
        }).RequireAuthorization(AccessPolicies.Admin);
        return group;
    }

    private async Task<ApiResult<Page<T>>> ListAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var matches = options.ReadFilter(query);
        var environment = query.GetEnum<TargetEnvironment>("environment");
        var limit = query.Limit;
        var cursor = query.Cursor;
        if (!await query.ValidateOrWriteProblemAsync()) return ApiResult<Page<T>>.ProblemWritten;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var map = await access.GetMapAsync(actor.Tenant);
        var readable = scope.GetReadableEnvironments(actor);
        var targets = directory.GetItems(actor.Tenant).Values
            .Where(t => readable.Contains(t.Environment) && (environment is null || t.Environment == environment) && matches(t))
            .Where(t => map.CanRead(actor, t));
        return await PaginationHelper.ReadPageAsync(
            context, () => Task.FromResult(PaginationHelper.CreatePage(targets, t => t.Name, limit, cursor, options.NameOrder)));
    }

    private async Task<ApiResult<T>> GetAsync(HttpContext context)
    {
        await NamedResourceHelper.RefreshIfMissingAsync(context, directory);
        if (Finder.FindCached(context) is not { } target)
            return NamedResourceHelper.CreateNotFound(editor.Schema.Noun);
        return await scope.RejectIfOutOfScopeAsync(context, target.Environment) ? ApiResult<T>.ProblemWritten : target;
    }

    private async Task<ApiResult<T>> PutAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<T>.ProblemWritten;
        var (target, version) = TargetRequestReader.Read(editor.Schema, NamedResourceHelper.GetResourceName(context), body);
        if (!await body.ValidateOrWriteProblemAsync(context))
            return ApiResult<T>.ProblemWritten;
        var edit = await editor.PutAsync(target, NamedResourceHelper.GetAuthor(context, version));
        return new() { Body = edit.Item, Refusal = edit.Refusal, Status = edit.IsNew ? StatusCodes.Status201Created : null };
    }

    private async Task<ApiResult<RemovalPreview>> PreviewRemovalAsync(HttpContext context, DependentFinder dependents)
    {
        if (await Finder.FindOrWriteProblemAsync(context) is not { } target)
            return ApiResult<RemovalPreview>.ProblemWritten;
        return await dependents.PreviewAsync(AuthenticatedCaller.FromContext(context).Actor, RemovedItem.ForTarget(target), context.RequestAborted);
    }

    private async Task<ApiResult<T>> DeleteAsync(HttpContext context, DependentRunService dependentRuns)
    {
        var author = NamedResourceHelper.GetAuthor(context);
        var edit = await editor.RemoveAsync(NamedResourceHelper.GetResourceName(context), author);
        if (edit.Item is { } removed)
            await dependentRuns.WithdrawAsync(author, RemovedItem.ForTarget(removed));
        return new() { Body = edit.Item, Refusal = edit.Refusal };
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context) => (await Finder.FindLatestAsync(context))?.Version;
}
