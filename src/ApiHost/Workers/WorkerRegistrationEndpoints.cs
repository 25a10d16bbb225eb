using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints that a worker calls to register, send heartbeats, drain and unregister.</summary>
internal sealed class WorkerRegistrationEndpoints(WorkerGrainClientFactory clients, ApiSettings settings)
{
    public void Map(IEndpointRouteBuilder group)
    {
        group.MapPost("/register", RegisterAsync)
            .WithSummary("Register or update the worker named in the client certificate")
            .WithRequestExample("""{"capabilities":["shell"],"network_segment":"local","environments":["dev"],"max_concurrency":4}""")
            .WithResponseExample(
                """{"worker_id":"local-1","state":"idle","heartbeat_interval_s":15,"offline_after_s":45,"lease_ms":5000,"channel":"/ws/agents/local-1"}""");
        group.MapPost("/heartbeat", RecordHeartbeatAsync)
            .WithSummary("Send a heartbeat")
            .WithRequestExample("""{"current_load":1,"sessions":[{"session_id":1,"assignment_id":"asg-1-1"}]}""")
            .WithResponseExample("""{"state":"idle","revoked":[],"may_start":true}""")
            .ProducesErrors(ApiError.WorkerNotRegistered);
        group.MapPost("/{worker_id}/drain", DrainAsync)
            .WithSummary("Drain the worker so that it finishes its current runs and accepts no new ones")
            .ProducesErrors(ApiError.WorkerNotRegistered)
            .ProducesJson<WorkerView>();
        group.MapDelete("/{worker_id}", UnregisterAsync)
            .WithSummary("Unregister the worker")
            .ProducesErrors(ApiError.WorkerHasSessions, ApiError.WorkerNotRegistered)
            .ProducesJson<WorkerView>();
    }

    private async Task<ApiResult<RegistrationAnswer>> RegisterAsync(RegistrationRequest request, WorkerConnectionIdentity identity)
    {
        var registration = identity.ApplyToRegistration(request.ToRegistration());
        if ((identity.CheckName(request.WorkerId) ?? identity.FindRegistrationRefusal(registration)) is { } invalid) return invalid;
        var reply = await GetWorker(identity).RegisterWorkerAsync(registration);
        if (reply.Refusal is { } refusal) return refusal;
        return new RegistrationAnswer(
            identity.Worker.Value,
            reply.View!.State,
            HeartbeatIntervalS: Math.Max(1, (int)settings.WorkerHeartbeatInterval.TotalSeconds),
            OfflineAfterS: Math.Max(1, (int)settings.WorkerOfflineTimeout.TotalSeconds),
            LeaseMs: Math.Max(1, (long)settings.WorkerFailoverGrace.TotalMilliseconds),
            Channel: "/ws/agents/" + identity.Worker.Value);
    }

    private async Task<ApiResult<HeartbeatReply>> RecordHeartbeatAsync(HeartbeatRequest request, WorkerConnectionIdentity identity)
    {
        if (identity.CheckName(request.WorkerId) is { } mismatch) return mismatch;
        var reply = await GetWorker(identity).RecordHeartbeatAsync(request.ToHeartbeat(identity.Worker.Value));
        return reply.State is null ? WorkerRefusals.NotRegistered : reply;
    }

    private Task<IResult> DrainAsync(WorkerConnectionIdentity identity) =>
        UpdateAsync(identity, worker => worker.DrainAsync(identity.Actor, "requested by the worker"));

    private Task<IResult> UnregisterAsync(WorkerConnectionIdentity identity) => UpdateAsync(identity, worker => worker.UnregisterAsync());

    private async Task<IResult> UpdateAsync(WorkerConnectionIdentity identity, Func<IAgentPort, Task<WorkerReply>> update)
    {
        var worker = GetWorker(identity);
        if (await worker.GetWorkerViewAsync() is null) return WorkerRefusals.NotRegistered.ToResult();
        var reply = await update(worker);
        if (reply is { Refusal: null, View: null }) return TypedResults.NoContent();
        return new ApiResult<WorkerView> { Body = reply.View, Refusal = reply.Refusal };
    }

    private IAgentPort GetWorker(WorkerConnectionIdentity identity) => clients.CreateForWorker(identity).WorkerGrain;
}
