using System.ComponentModel;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

/// <summary>
/// The endpoints that list, get, drain, undrain and unregister workers. Workers that serve only other tenants are hidden from the caller.
/// </summary>
internal sealed class WorkerEndpoints(
    IGrainFactory grains, IdempotentRequestExecutor requests, EnvironmentAuthorizer scope, AdminTenantAuthorizer adminTenant, WorkerViewFilter views)
{
    private static readonly Refusal NotFound = Refusal.Create(ApiError.NotFound, "The worker was not found.");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/workers").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List workers, sorted by ID");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a worker");

        var changes = group.MapGroup("/{id}").AllowEmptyBody().WithIdempotencyKey().RequireAuthorization(AccessPolicies.Admin);
        changes.MapPost("/drain", DrainAsync)
            .WithSummary("Drain a worker. It finishes its current runs and accepts no new ones")
            .WithRequestExample("""{"reason":"kernel update"}""");
        changes.MapPost("/drain/keep", KeepDrainedAsync)
            .WithSummary("Drain a worker, and keep it drained across restarts until it is undrained")
            .WithRequestExample("""{"reason":"faulty disk"}""");
        changes.MapPost("/undrain", UndrainAsync)
            .WithSummary("Allow a drained worker to accept runs again")
            .WithRequestExample("""{"reason":"done"}""");
        changes.MapPost("/unregister", UnregisterAsync)
            .WithSummary("Remove a worker and refuse its key from now on. Its name can be reused with a new key")
            .WithRequestExample("""{"reason":"replaced by db-east-2"}""")
            .ProducesErrors(ApiError.WorkerHasSessions);
    }

    private Task<ApiResult<Page<WorkerView>>> ListAsync(Query<WorkerListQuery> query, ApiCaller caller, CancellationToken cancellationToken) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var workers = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
            var visible = workers.Where(w => !w.InProcess && w.IsAvailableToTenant(caller.Tenant) && scope.CanRead(caller.Actor, w));
            var page = PaginationHelper.CreatePage(visible.Where(query.Value.Matches), w => w.WorkerId.Value, query.Value.Limit, query.Value.Cursor);
            var items = page.Items.Select(worker => views.AddProblems(worker, caller.Tenant));
            return page with { Items = await views.HideOtherRunsAsync(caller.Actor, [.. items], cancellationToken) };
        });

    private async Task<ApiResult<WorkerView>> GetAsync(string id, ApiCaller caller, CancellationToken cancellationToken)
    {
        if (await FindAsync(id, caller) is not { } worker) return NotFound;
        if (!scope.CanRead(caller.Actor, worker)) return scope.CreateOutOfScopeRefusal(caller.Actor, $"Worker {worker.WorkerId}");
        return (await views.HideOtherRunsAsync(caller.Actor, [views.AddProblems(worker, caller.Tenant)], cancellationToken))[0];
    }

    private Task<ApiResult<WorkerView>> DrainAsync(string id, WorkerReason request, ApiCaller caller, HttpContext context) =>
        ChangeAsync(id, caller, context, worker => worker.DrainAsync(caller.Actor, request.DescribeDrain(caller.Actor)));

    private Task<ApiResult<WorkerView>> KeepDrainedAsync(string id, WorkerReason request, ApiCaller caller, HttpContext context) =>
        ChangeAsync(id, caller, context, worker => worker.KeepDrainedAsync(caller.Actor, request.DescribeDrain(caller.Actor)));

    private Task<ApiResult<WorkerView>> UndrainAsync(string id, WorkerReason request, ApiCaller caller, HttpContext context) =>
        ChangeAsync(id, caller, context, worker => worker.StopDrainingAsync(caller.Actor, request.Reason));

    private Task<ApiResult<WorkerView>> UnregisterAsync(string id, WorkerReason request, ApiCaller caller, HttpContext context) =>
        ChangeAsync(id, caller, context, worker => worker.RemoveWorkerAsync(caller.Actor, request.Reason));

    private async Task<ApiResult<WorkerView>> ChangeAsync(
        string id, ApiCaller caller, HttpContext context, Func<IAgentWorker, Task<WorkerReply>> change)
    {
        if (await FindAsync(id, caller) is not { } worker) return NotFound;
        if (worker.IsShared() && await adminTenant.RejectOtherTenantAsync(context, $"Changing the shared worker {worker.WorkerId}"))
            return ApiResult<WorkerView>.ProblemWritten;
        return await requests.ExecuteAsync<WorkerView>(context, async () =>
        {
            var reply = await change(grains.GetGrain<IAgentWorker>(worker.WorkerId.Value));
            if (reply.Refusal is { } refusal) return refusal;
            return (await views.HideOtherRunsAsync(caller.Actor, [reply.View!], context.RequestAborted))[0];
        });
    }

    private async Task<WorkerView?> FindAsync(string id, ApiCaller caller)
    {
        if (!WorkerNameValidator.IsValid(id)) return null;
        var worker = await grains.GetGrain<IAgentWorker>(id).GetWorkerViewAsync();
        return worker is not null && worker.IsAvailableToTenant(caller.Tenant) ? worker : null;
    }
}

internal sealed record WorkerListQuery : PageQuery
{
    [Description("Filter by state")]
    public WorkerState? State { get; init; }

    [Description("Filter by environment")]
    public TargetEnvironment? Environment { get; init; }

    public bool Matches(WorkerView worker) =>
        (State is null || worker.State == State) && (Environment is null || worker.Environments.Contains(Environment.Value));
}

internal sealed record WorkerReason : IApiRequest
{
    [Masked(2000), Description("The reason")]
    public string Reason { get; init; } = "";

    public string DescribeDrain(Actor actor) => Reason.Length > 0 ? Reason : $"drained by {actor.Subject}";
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
