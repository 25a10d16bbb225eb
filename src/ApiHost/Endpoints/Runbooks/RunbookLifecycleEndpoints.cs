using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The new lifecycle state of a runbook, and the schedules and webhooks that still refer to it.</summary>
internal sealed record RunbookLifeAnswer(string RunbookId, RunbookLife State, ImmutableArray<string> UsedBy);

/// <summary>The endpoints that archive, restore and delete runbooks.</summary>
internal sealed class RunbookLifecycleEndpoints(IGrainFactory grains)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        const string Example = """{"reason":"replaced by rb-disk-pressure-2"}""";
        var group = routes.MapGroup("/api/v1/runbooks").RequireAuthorization(AccessPolicies.Read).ProducesErrors(ApiError.RunbookNotFound);
        group.RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapPost("/{id}/retire", RetireAsync)
            .WithSummary("Archive a runbook to prevent new runs. Existing runs are kept")
            .WithRequestExample(Example);
        group.MapPost("/{id}/restore", RestoreAsync).WithSummary("Restore an archived runbook").WithRequestExample(Example);
        group.MapDelete("/{id}", DeleteAsync).WithSummary("Delete a runbook that has never been run").ProducesErrors(ApiError.RunbookUsed);
    }

    private Task<ApiResult<RunbookLifeAnswer>> RetireAsync(string id, RunbookLifeRequest request, ApiCaller caller) =>
        ChangeAsync(id, RunbookLife.Retired, request.Reason, caller);

    private Task<ApiResult<RunbookLifeAnswer>> RestoreAsync(string id, RunbookLifeRequest request, ApiCaller caller) =>
        ChangeAsync(id, RunbookLife.Restored, request.Reason, caller);

    private Task<ApiResult<RunbookLifeAnswer>> DeleteAsync(string id, ApiCaller caller) => ChangeAsync(id, RunbookLife.Removed, null, caller);

    private async Task<ApiResult<RunbookLifeAnswer>> ChangeAsync(string id, RunbookLife state, string? reason, ApiCaller caller)
    {
        var runbookId = RunbookIds.Normalize(id);
        var change = new ChangeRunbookLife(caller.Actor, runbookId, state, string.IsNullOrWhiteSpace(reason) ? null : reason, caller.TraceId);
        var reply = await grains.GetGrain<IRunbookCatalog>(caller.Tenant.Value).ChangeLifecycleAsync(change);
        if (reply.Refusal is not { } refusal) return new RunbookLifeAnswer(runbookId, state, reply.UsedBy);
        return refusal.Code == ApiError.RunbookNotFound ? Refusal.Create(ApiError.RunbookNotFound, "The runbook was not found.") : refusal;
    }
}
