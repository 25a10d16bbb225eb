using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The new lifecycle state of a runbook, and the schedules and webhooks that still refer to it.</summary>
internal sealed record RunbookLifeAnswer(string RunbookId, RunbookLife State, ImmutableArray<string> UsedBy);

/// <summary>The endpoints that archive, restore and delete runbooks.</summary>
internal sealed class RunbookLifeRoutes(IGrainFactory grains)
{
    private const int MaxReason = 2000;

    public void Map(IEndpointRouteBuilder group)
    {
        Post("/{id}/retire", RunbookLife.Retired, "Archive a runbook so that it cannot start new runs. Existing runs are kept");
        Post("/{id}/restore", RunbookLife.Restored, "Restore an archived runbook");
        group.Delete("/{id}", context => Change(context, RunbookLife.Removed, null), new RouteDoc("Delete a runbook that has never run")
        {
            Answer = typeof(RunbookLifeAnswer),
            Codes = [ApiError.RunbookNotFound, ApiError.RunbookUsed],
        }).RequireAuthorization(AccessPolicies.Admin);

        void Post(string pattern, RunbookLife to, string summary) => group.Post(pattern, context => WithReason(context, to), new RouteDoc(summary)
        {
            Answer = typeof(RunbookLifeAnswer),
            Body = new("RunbookLifeRequest", static body => ReasonIn(body)),
            BodyExample = """{"reason":"replaced by rb-disk-pressure-2"}""",
            Codes = [ApiError.RunbookNotFound],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task WithReason(HttpContext context, RunbookLife to)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var reason = ReasonIn(body);
        if (await body.IsGood(context)) await Change(context, to, reason);
    }

    private static string? ReasonIn(JsonBody body) => body.MaskedText("reason", "The reason", MaxReason);

    private async Task Change(HttpContext context, RunbookLife to, string? reason)
    {
        var (actor, id) = (Caller.ActorOf(context), context.Request.RouteValues["id"] as string ?? "");
        var change = new ChangeRunbookLife(actor, id, to, string.IsNullOrWhiteSpace(reason) ? null : reason, RequestTrace.Of(context).TraceId);
        var reply = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).OnThisRelease(c => c.Change(change));
        if (reply.Refusal?.Code == ApiError.RunbookNotFound)
            await ProblemAnswer.Write(context, ApiError.RunbookNotFound, "The runbook was not found.");
        else if (reply.Refusal is { } refusal) await ProblemAnswer.Write(context, refusal);
        else await Answer.Json(context, StatusCodes.Status200OK, new RunbookLifeAnswer(id, to, reply.UsedBy));
    }
}
