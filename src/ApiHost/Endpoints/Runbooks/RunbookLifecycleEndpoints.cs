using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The new lifecycle state of a runbook, and the schedules and webhooks that still refer to it.</summary>
internal sealed record RunbookLifeAnswer(string RunbookId, RunbookLife State, ImmutableArray<string> UsedBy);

/// <summary>The endpoints that archive, restore and delete runbooks.</summary>
internal sealed class RunbookLifecycleEndpoints(IGrainFactory grains)
{
    private const int MaxReasonLength = 2000;

    public void Map(IEndpointRouteBuilder group)
    {
        MapStateChange("/{id}/retire", RunbookLife.Retired, "Archive a runbook to prevent new runs. Existing runs are kept");
        MapStateChange("/{id}/restore", RunbookLife.Restored, "Restore an archived runbook");
        group.MapDelete("/{id}", context => ChangeLifecycleAsync(context, RunbookLife.Removed, null),
            new RouteDoc("Delete a runbook that has never been run")
            {
                ResponseType = typeof(RunbookLifeAnswer),
                ErrorCodes = [ApiError.RunbookNotFound, ApiError.RunbookUsed],
            }).RequireAuthorization(AccessPolicies.EditRunbooks);

        void MapStateChange(string pattern, RunbookLife targetState, string summary) =>
            group.MapPost(pattern, context => ChangeLifecycleWithReasonAsync(context, targetState), new RouteDoc(summary)
            {
                ResponseType = typeof(RunbookLifeAnswer),
                Body = new("RunbookLifeRequest", static body => ReadReason(body)),
                BodyExample = """{"reason":"replaced by rb-disk-pressure-2"}""",
                ErrorCodes = [ApiError.RunbookNotFound],
            }).RequireAuthorization(AccessPolicies.EditRunbooks);
    }

    private async Task ChangeLifecycleWithReasonAsync(HttpContext context, RunbookLife targetState)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var reason = ReadReason(body);
        if (await body.ValidateOrWriteProblemAsync(context)) await ChangeLifecycleAsync(context, targetState, reason);
    }

    private static string? ReadReason(JsonBody body) => body.ReadMaskedString("reason", "The reason", MaxReasonLength);

    private async Task ChangeLifecycleAsync(HttpContext context, RunbookLife targetState, string? reason)
    {
        var (actor, id) = (AuthenticatedCaller.GetActorWithIpAddress(context), RunbookIds.Normalize(context.Request.RouteValues["id"] as string) ?? "");
        var change = new ChangeRunbookLife(actor, id, targetState, string.IsNullOrWhiteSpace(reason)
            ? null
            : reason, RequestTrace.GetOrCreate(context).TraceId);
        var reply = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).ChangeLifecycleAsync(change);
        if (reply.Refusal?.Code == ApiError.RunbookNotFound)
            await ProblemResponseWriter.WriteAsync(context, ApiError.RunbookNotFound, "The runbook was not found.");
        else if (reply.Refusal is { } refusal) await ProblemResponseWriter.WriteAsync(context, refusal);
        else await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new RunbookLifeAnswer(id, targetState, reply.UsedBy));
    }
}
