using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Operations;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>
/// Handles <c>POST /api/v1/admin/backout</c> for the caller's tenant. A backout turns off worker orchestration, empties the queue, cancels
/// active sessions and drains the workers. With <c>mode: drain</c>, active sessions finish instead. The request is idempotent.
/// </summary>
internal sealed class BackoutEndpoints(BackoutService service, IdempotentRequestExecutor requests, AdminTenantAuthorizer adminTenant)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/admin/backout", BackOutAsync)
        .WithSummary("Send new runs to the server's built-in worker instead of standalone workers. Active runs are either cancelled or allowed to finish")
        .WithRequestExample("""{"reason":"faulty worker release"}""").WithIdempotencyKey()
        .WithResponseExample("""{"cancelled":3,"draining_workers":2,"drained_queue":1}""")
        .RequireAuthorization(AccessPolicies.Admin);

    private Task<ApiResult<BackoutAnswer>> BackOutAsync(BackoutRequest request, ApiCaller caller, HttpContext context) =>
        requests.ExecuteAsync<BackoutAnswer>(context, async () =>
        {
            var drainShared = await adminTenant.IsAdminTenantAsync(caller.Tenant, context.RequestAborted);
            var warning = await service.FindFallbackProblemAsync(caller.Tenant);
            if (request.Mode == "check") return new BackoutAnswer(0, 0, 0) { Warning = warning };
            var outcome = await service.BackOutAsync(
                caller.ToAuthor(), request.Reason, cancelRunning: request.Mode == "cancel", drainShared, context.RequestAborted);
            if (outcome.Item is not var (cancelled, workers, queued)) return outcome.Refusal!;
            return new BackoutAnswer(cancelled, workers, queued) { Warning = warning };
        });
}

internal sealed record BackoutRequest : IApiRequest
{
    [Required, Masked(2000), Description("The reason")]
    public string Reason { get; init; } = "";

    [AllowedValues("cancel", "drain", "check")]
    [Description("'cancel' stops active runs, 'drain' lets them finish, and 'check' changes nothing (default: cancel)")]
    public string Mode { get; init; } = "cancel";
}

/// <summary>How many runs were cancelled, workers are draining and runs were removed from the queue.</summary>
internal sealed record BackoutAnswer(long Cancelled, long DrainingWorkers, long DrainedQueue)
{
    /// <summary>Which runs the built-in worker cannot take, and why; absent if it can take all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Warning { get; init; }
}
