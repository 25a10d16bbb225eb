using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
internal sealed class WorkerRoutes(IGrainFactory grains, IdempotentRequests requests, EnvironmentScope scope)
{
    private const int MaxReason = 2000;
    private static readonly BodyDoc Reason = new("WorkerReason", static body => ReasonIn(body));

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/workers").RequireAuthorization(AccessPolicies.Read);
        group.Get(
            "",
            List,
            new RouteDoc("List workers, sorted by ID")
            {
                Answer = typeof(Page<WorkerView>),
                Query =
                [
                    new("state", "Filter by state", Schema: Field.OneOf(WireNames<WorkerState>.All)),
                    new("environment", "Filter by environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
                    .. Field.Page,
                ],
            }
        );
        group.Get("/{id}", Get, new RouteDoc("Get a worker") { Answer = typeof(WorkerView) });
        group
            .Post(
                "/{id}/drain",
                Drain,
                new RouteDoc("Drain a worker. It finishes its current runs and accepts no new ones")
                {
                    Answer = typeof(WorkerView),
                    Body = Reason,
                    BodyExample = """{"reason":"kernel update"}""",
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post(
                "/{id}/undrain",
                Undrain,
                new RouteDoc("Allow a drained worker to accept runs again")
                {
                    Answer = typeof(WorkerView),
                    Body = Reason,
                    BodyExample = """{"reason":"done"}""",
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post(
                "/{id}/unregister",
                Unregister,
                new RouteDoc("Remove a worker and release its name for use with another key. If the worker is still running, it will register again")
                {
                    Answer = typeof(WorkerView),
                    Body = Reason,
                    BodyExample = """{"reason":"replaced by db-east-2"}""",
                    Idempotent = true,
                    Codes = [ApiError.WorkerHasSessions],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var state = query.OneOf<WorkerState>("state");
        var environment = query.OneOf<TargetEnvironment>("environment");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        await Paging.Answer(context, async () =>
        {
            var all = await grains.GetGrain<IWorkerDirectory>("all").List();
            var mine = all.Where(w =>
                !w.InProcess
                && w.Serves(tenant)
                && scope.CanRead(Caller.Of(context).Actor, w)
                && (state is null || w.State == state)
                && (environment is null || w.Environments.Contains(environment.Value))
            );
            return Paging.Cut(mine, w => w.WorkerId.Value, limit, cursor);
        });
    }

    private async Task Get(HttpContext context)
    {
        if (await Find(context) is not { } worker) return;
        if (scope.CanRead(Caller.Of(context).Actor, worker)) await Answer.Json(context, StatusCodes.Status200OK, worker);
        else await scope.WriteRefusalAsync(context, $"Worker {worker.WorkerId}");
    }

    private Task Drain(HttpContext context) =>
        Change(context, static (worker, actor, reason) => worker.Drain(actor, reason.Length > 0 ? reason : $"drained by {actor.Subject}"));

    private Task Undrain(HttpContext context) => Change(context, static (worker, actor, reason) => worker.Undrain(actor, reason));

    private Task Unregister(HttpContext context) => Change(context, static (worker, actor, reason) => worker.Remove(actor, reason));

    private async Task Change(HttpContext context, Func<IAgentWorker, Actor, string, Task<WorkerReply>> change)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        var reason = ReasonIn(body);
        if (!await body.IsGood(context)) return;
        if (await Find(context) is not { } worker) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var reply = await change(grains.GetGrain<IAgentWorker>(worker.WorkerId.Value), actor, reason);
            if (reply.Refusal is { } refusal) await ProblemAnswer.Write(context, refusal);
            else await requests.Answer(context, actor.Tenant, mark, StatusCodes.Status200OK, Answer.ToBytes(reply.View!));
            return true;
        });
    }

    private static string ReasonIn(JsonBody body) => body.MaskedText("reason", "The reason", MaxReason) ?? "";

    private async ValueTask<WorkerView?> Find(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        if (WorkerNames.IsGood(id) && await grains.GetGrain<IAgentWorker>(id).View() is { } worker && worker.Serves(Caller.Of(context).Actor.Tenant))
            return worker;
        await ProblemAnswer.Write(context, ApiError.NotFound, "The worker was not found.");
        return null;
    }
}

internal static class WorkerNames
{
    private const int MaxLength = 128;

    /// <summary>Returns true if the name has 1 to 128 letters, digits, dots, dashes or underscores and starts with a letter or digit.</summary>
    public static bool IsGood(string name) =>
        name.Length is >= 1 and <= MaxLength
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
