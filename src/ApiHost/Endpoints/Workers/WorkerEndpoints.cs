using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

/// <summary>
/// The endpoints that list, get, drain, undrain and unregister workers. Workers that serve only other tenants are hidden from the caller.
/// </summary>
internal sealed class WorkerEndpoints(
    IGrainFactory grains, IdempotentRequestExecutor requests, EnvironmentAuthorizer scope, AdminTenantAuthorizer adminTenant, ISessionReader sessions,
    PolicyDataProvider policy, RunAuthorizer runs)
{
    private const int MaxReasonLength = 2000;
    private static readonly RequestBodyDoc ReasonBodyDoc = new("WorkerReason", static body => ReadReason(body));

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/workers").RequireAuthorization(AccessPolicies.Read);
        MapQueryEndpoints(group);
        MapCommandEndpoints(group);
        MapKeptDrainEndpoint(group);
    }

    private void MapQueryEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet(
            "",
            ListWorkersAsync,
            new RouteDoc("List workers, sorted by ID")
            {
                ResponseType = typeof(Page<WorkerView>),
                QueryParameters =
                [
                    new("state", "Filter by state", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<WorkerState>.All)),
                    new("environment", "Filter by environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
                    .. QueryParameterDoc.PagingParameters,
                ],
            }
        );
        group.MapGet("/{id}", GetWorkerAsync, new RouteDoc("Get a worker") { ResponseType = typeof(WorkerView) });
    }

    private void MapCommandEndpoints(IEndpointRouteBuilder group)
    {
        group
            .MapTypedPost(
                "/{id}/drain",
                DrainWorkerAsync,
                new RouteDoc("Drain a worker. It finishes its current runs and accepts no new ones")
                {
                    Body = ReasonBodyDoc,
                    BodyExample = """{"reason":"kernel update"}""",
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapTypedPost(
                "/{id}/undrain",
                UndrainWorkerAsync,
                new RouteDoc("Allow a drained worker to accept runs again")
                {
                    Body = ReasonBodyDoc,
                    BodyExample = """{"reason":"done"}""",
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapTypedPost(
                "/{id}/unregister",
                UnregisterWorkerAsync,
                new RouteDoc("Remove a worker and refuse its key from now on. Its name can be reused with a new key")
                {
                    Body = ReasonBodyDoc,
                    BodyExample = """{"reason":"replaced by db-east-2"}""",
                    SupportsIdempotencyKey = true,
                    ErrorCodes = [ApiError.WorkerHasSessions],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private void MapKeptDrainEndpoint(IEndpointRouteBuilder group) => group
        .MapTypedPost(
            "/{id}/drain/keep",
            KeepWorkerDrainedAsync,
            new RouteDoc("Drain a worker, and keep it drained across restarts until it is undrained")
            {
                Body = ReasonBodyDoc,
                BodyExample = """{"reason":"faulty disk"}""",
                SupportsIdempotencyKey = true,
            }
        )
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task ListWorkersAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var state = query.GetEnum<WorkerState>("state");
        var environment = query.GetEnum<TargetEnvironment>("environment");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var workers = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
            var visible = workers.Where(w =>
                !w.InProcess
                && w.IsAvailableToTenant(tenant)
                && scope.CanRead(AuthenticatedCaller.FromContext(context).Actor, w)
                && (state is null || w.State == state)
                && (environment is null || w.Environments.Contains(environment.Value))
            );
            var page = PaginationHelper.CreatePage(visible, w => w.WorkerId.Value, limit, cursor);
            return page with { Items = await HideOtherTenantsSessionsAsync(context, [.. page.Items.Select(w => AddProblems(w, tenant))]) };
        });
    }

    private async Task GetWorkerAsync(HttpContext context)
    {
        var worker = await FindWorkerOrWriteNotFoundAsync(context);
        if (worker is null) return;
        if (scope.CanRead(AuthenticatedCaller.FromContext(context).Actor, worker))
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, (await HideOtherTenantsSessionsAsync(context, [worker]))[0]);
        else await scope.WriteOutOfScopeProblemAsync(context, $"Worker {worker.WorkerId}");
    }

    private Task<ApiResult<WorkerView>> DrainWorkerAsync(HttpContext context) =>
        ApplyWorkerChangeAsync(context, static (worker, actor, reason) => worker.DrainAsync(actor, DescribeDrain(actor, reason)));

    private Task<ApiResult<WorkerView>> KeepWorkerDrainedAsync(HttpContext context) =>
        ApplyWorkerChangeAsync(context, static (worker, actor, reason) => worker.KeepDrainedAsync(actor, DescribeDrain(actor, reason)));

    private static string DescribeDrain(Actor actor, string reason) => reason.Length > 0 ? reason : $"drained by {actor.Subject}";

    private Task<ApiResult<WorkerView>> UndrainWorkerAsync(HttpContext context) =>
        ApplyWorkerChangeAsync(context, static (worker, actor, reason) => worker.StopDrainingAsync(actor, reason));

    private Task<ApiResult<WorkerView>> UnregisterWorkerAsync(HttpContext context) =>
        ApplyWorkerChangeAsync(context, static (worker, actor, reason) => worker.RemoveWorkerAsync(actor, reason));

    private async Task<ApiResult<WorkerView>> ApplyWorkerChangeAsync(HttpContext context, Func<IAgentWorker, Actor, string, Task<WorkerReply>> change)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return ApiResult<WorkerView>.ProblemWritten;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        var reason = ReadReason(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<WorkerView>.ProblemWritten;
        var worker = await FindWorkerOrWriteNotFoundAsync(context);
        if (worker is null) return ApiResult<WorkerView>.ProblemWritten;
        if (worker.IsShared() && await adminTenant.RejectOtherTenantAsync(context, $"Changing the shared worker {worker.WorkerId}"))
            return ApiResult<WorkerView>.ProblemWritten;
        var mark = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        var result = ApiResult<WorkerView>.ProblemWritten;
        await requests.ExecuteOrReplayAsync(context, actor.Tenant, mark, checkStoreFirst: true, async _ =>
        {
            var reply = await change(grains.GetGrain<IAgentWorker>(worker.WorkerId.Value), actor, reason);
            if (reply.Refusal is { } refusal)
            {
                result = refusal;
                return true;
            }

            var view = (await HideOtherTenantsSessionsAsync(context, [reply.View!]))[0];
            await requests.StoreResponseAsync(context, actor.Tenant, mark, StatusCodes.Status200OK, ApiResponseWriter.SerializeToUtf8Bytes(view));
            result = view;
            return true;
        });
        return result;
    }

    /// <summary>Removes other tenants' run IDs from shared workers. The load still counts every run.</summary>
    private async Task<ImmutableArray<WorkerView>> HideOtherTenantsSessionsAsync(HttpContext context, ImmutableArray<WorkerView> workers)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var isLimited = runs.IsLimited(actor);
        SessionId[] ids =
            [.. workers.Where(w => isLimited || w.IsShared()).SelectMany(w => w.Sessions.Union(w.Assignments.Select(a => a.SessionId)))];
        if (ids.Length == 0) return workers;
        var inTenant = await sessions.FilterByTenantAsync(actor.Tenant, ids, context.RequestAborted);
        var own = (await runs.FilterAsync(actor, inTenant.ToImmutableArray(), id => id, context.RequestAborted)).ToHashSet();
        return
        [
            .. workers.Select(w => !isLimited && !w.IsShared() ? w : w with
            {
                Sessions = [.. w.Sessions.Where(own.Contains)],
                Assignments = [.. w.Assignments.Where(a => own.Contains(a.SessionId))],
            }),
        ];
    }

    private WorkerView AddProblems(WorkerView worker, TenantId tenant) => worker with
    {
        PresetProblem = WorkerPresetRules.FindProblem(worker, policy.GetForTenant(tenant)),
        SandboxProblem = WorkerSandboxRules.FindProblem(worker),
    };

    private static string ReadReason(JsonBody body) => body.ReadMaskedString("reason", "The reason", MaxReasonLength) ?? "";

    private async ValueTask<WorkerView?> FindWorkerOrWriteNotFoundAsync(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        if (WorkerNameValidator.IsValid(id) && await grains.GetGrain<IAgentWorker>(id).GetWorkerViewAsync() is { } worker
            && worker.IsAvailableToTenant(AuthenticatedCaller.FromContext(context).Actor.Tenant))
            return AddProblems(worker, AuthenticatedCaller.FromContext(context).Actor.Tenant);
        await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The worker was not found.");
        return null;
    }
}

internal static class WorkerNameValidator
{
    private const int MaxLength = 128;

    /// <summary>Returns true if the name has 1 to 128 letters, digits, dots, dashes or underscores and starts with a letter or digit.</summary>
    public static bool IsValid(string name) =>
        name.Length is >= 1 and <= MaxLength
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
