using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Endpoints.Runbooks;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Clouds;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Schedules;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

/// <summary>
/// Applies the access list to every route that addresses one resource, before its handler runs. A hidden resource gets the same response as one
/// that does not exist. Lists filter their own items.
/// </summary>
internal sealed class TeamAccessGuard(
    AccessMapProvider maps, RunAuthorizer runs, TriggerAuthorizer triggers, IInvestigationStore investigations, IScheduleReader schedules,
    IHookDirectory hooks, IGrainFactory grains)
{
    private const string IdSegment = "/{id}";
    private const string RunCollection = "/api/v1/executions";

    private static readonly Dictionary<string, Func<TeamAccessGuard, GuardedRequest, Task<Refusal?>>> ChecksByCollection = new(StringComparer.Ordinal)
    {
        [RunCollection] = (guard, request) => guard.CheckRunAsync(request),
        ["/api/v1/investigations"] = (guard, request) => guard.CheckInvestigationAsync(request),
        ["/api/v1/runbooks"] = (guard, request) => guard.CheckRunbookAsync(request),
        ["/api/v1/hosts"] = (guard, request) => guard.CheckTargetAsync(request, TargetKindNames.Host),
        ["/api/v1/kube-clusters"] = (guard, request) => guard.CheckTargetAsync(request, TargetKindNames.Cluster),
        ["/api/v1/databases"] = (guard, request) => guard.CheckTargetAsync(request, TargetKindNames.Database),
        ["/api/v1/clouds"] = (guard, request) => guard.CheckTargetAsync(request, InventoryCloud.KindName),
        ["/api/v1/schedules"] = (guard, request) => guard.CheckScheduleAsync(request),
        ["/api/v1/hooks"] = (guard, request) => guard.CheckHookAsync(request),
    };

    /// <summary>Adds the check to the endpoint if its route addresses a resource that can belong to a team.</summary>
    public static void ApplyToEndpoint(EndpointBuilder endpoint)
    {
        if (endpoint is not RouteEndpointBuilder { RoutePattern.RawText: { } pattern, RequestDelegate: { } next }
            || $"/{pattern.Trim('/')}".Split(IdSegment, 2) is not [var collection, var action]
            || !ChecksByCollection.TryGetValue(collection, out var check))
            return;
        var guard = endpoint.ApplicationServices.GetRequiredService<TeamAccessGuard>();
        endpoint.Metadata.Add(guard);
        endpoint.RequestDelegate = async context =>
        {
            if (guard.IsActive(context, collection) && await check(guard, new(context, action)) is { } refusal)
                await ProblemResponseWriter.WriteAsync(context, refusal);
            else
                await next(context);
        };
    }

    private bool IsActive(HttpContext context, string collection)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return maps.HasEntries(actor.Tenant) || (collection == RunCollection && RunAuthorizer.CanHideRuns(actor));
    }

    private async Task<Refusal?> CheckRunAsync(GuardedRequest request)
    {
        if (request.Number is not { } run) return RunPermissions.NotFound;
        var actor = request.Actor;
        var permissions = await runs.LoadAsync(actor.Tenant, [run], request.Context.RequestAborted);
        if (!await runs.CanViewAsync(actor, run, permissions, request.Context.RequestAborted)) return RunPermissions.NotFound;
        return request.Action switch
        {
            _ when request.IsRead => null,
            "/comments" or "/comments/{comment}" => null,
            // The command's own plan is checked.
            "/commands" or "/commands/preview" => null,
            "/approve" => permissions.CheckApproval(actor, run),
            "/answer" when permissions.CheckApproval(actor, run) is null => null,
            _ => permissions.CheckControl(actor, run),
        };
    }

    private async Task<Refusal?> CheckInvestigationAsync(GuardedRequest request)
    {
        var token = request.Context.RequestAborted;
        if (request.Number is not { } id || await investigations.FindByIdAsync(request.Actor.Tenant, id, token) is not { } stored)
            return InvestigationRouteResolver.NotFound;
        if (await runs.RefuseIfForeignAsync(request.Actor, stored.Investigation, token) is not { } foreign) return null;
        if (!stored.Investigation.People.Contains(request.Actor.Subject)) return InvestigationRouteResolver.NotFound;
        request.Context.Features.Set(new InvestigationGuest());
        return request.Action switch
        {
            "/commands" or "/commands/preview" => null,
            "" or "/runs" or "/findings" or "/notebook" or "/comments" when request.IsRead => null,
            _ => foreign,
        };
    }

    private async Task<Refusal?> CheckRunbookAsync(GuardedRequest request)
    {
        var actor = request.Actor;
        if (actor.HasRole(Roles.Admin)) return null;
        var id = RunbookIds.Normalize(request.Name);
        var map = await maps.GetMapAsync(actor.Tenant);
        if (!request.IsRead) return map.Check(actor, AccessPermission.EditRunbooks, AccessScope.ForRunbook(id));
        var hasVersion = int.TryParse(request.Context.Request.Query["version"], NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        int? version = hasVersion ? Math.Max(number, 1) : null;
        if (await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).GetRunbookAsync(id, version) is not { } document)
            return RunbookEndpoints.NotFound;
        var used = CanonicalRunbookSerializer.GetUsedRunbooks(document.CanonicalJson).Select(use => use.RunbookId);
        return map.CanReadDefinition(actor, AccessScope.ForRunbook(id, used)) ? null : RunbookEndpoints.NotFound;
    }

    private async Task<Refusal?> CheckTargetAsync(GuardedRequest request, string kind)
    {
        var scope = AccessScope.ForTarget(kind, request.Name);
        var map = await maps.GetMapForAsync(request.Actor.Tenant, scope);
        if (map.CanReadDefinition(request.Actor, scope)) return null;
        return request.IsRead ? NamedResourceHelper.CreateNotFound(kind) : map.Check(request.Actor, AccessPermission.RunCommands, scope);
    }

    private async Task<Refusal?> CheckScheduleAsync(GuardedRequest request)
    {
        if (!ScheduleRules.IsValidName(request.Name)) return null;
        var schedule = await schedules.FindByNameAsync(request.Actor.Tenant, request.Name, request.Context.RequestAborted);
        if (schedule is null) return null;
        return await CheckTriggerAsync(request.Actor, Trigger.FromSchedule(request.Actor.Tenant, schedule), "schedule", request.IsRead);
    }

    private async Task<Refusal?> CheckHookAsync(GuardedRequest request)
    {
        await hooks.RefreshAsync(request.Context.RequestAborted);
        if (!hooks.GetItems(request.Actor.Tenant).TryGetValue(request.Name, out var stored)) return null;
        return request.IsRead || request.Action == "/test"
            ? await CheckTriggerAsync(request.Actor, Trigger.FromHook(stored.Hook), "webhook", isRead: true)
            : await triggers.CheckEditAsync(request.Actor, stored.Hook);
    }

    private async Task<Refusal?> CheckTriggerAsync(Actor actor, Trigger trigger, string noun, bool isRead)
    {
        if (!isRead) return await triggers.CheckControlAsync(actor, trigger);
        return await triggers.CanViewAsync(actor, trigger) ? null : NamedResourceHelper.CreateNotFound(noun);
    }

    /// <param name="Action">The part of the route after the resource's ID.</param>
    private sealed record GuardedRequest(HttpContext Context, string Action)
    {
        public Actor Actor => AuthenticatedCaller.FromContext(Context).Actor;

        public string Name => NamedResourceHelper.GetResourceName(Context);

        public SessionId? Number =>
            long.TryParse(Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0 ? new SessionId(id) : null;

        public bool IsRead => HttpMethods.IsGet(Context.Request.Method);
    }
}

/// <summary>Marks a request by a participant in another team's investigation, who does not get its notes.</summary>
internal sealed class InvestigationGuest;
