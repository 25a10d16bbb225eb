using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Handles <c>POST /api/v1/executions/preview</c>. Returns the plan for review without creating a session.</summary>
internal sealed class PreviewExecution(IGrainFactory grains, ITargetActions actions, AccountLimits accounts, VaultPreflight vault, TimeProvider time)
{
    /// <summary>
    /// Reads the same body as the create endpoint, plus an optional draft runbook. The idempotency key is ignored because a preview changes
    /// nothing.
    /// </summary>
    public static PlanRequest Read(JsonBody body, Actor actor) => CreateExecution.Read(body, actor).Request with
    {
        Draft = body.Text("draft", "The source of an unsaved runbook to preview instead of a saved one", RunbookProposal.MaxSource),
    };

    /// <summary>
    /// Responds with 200 and the plan, even if the plan is not allowed to start. Responds with an error if no plan can be built.
    /// </summary>
    public async Task Handle(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Read(body, actor);
        if (await body.IsGood(context)) await Show(context, request, onlyLooks: false);
    }

    /// <summary>Builds the plan for a parsed request and writes the preview response.</summary>
    public async Task Show(HttpContext context, PlanRequest request, bool onlyLooks)
    {
        var actor = request.Actor;
        var reply = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).Plan(request);
        if (accounts.Scope(request, reply.Plan) is { } outside)
        {
            await ProblemAnswer.Write(context, outside);
            return;
        }

        var glass = await SessionStarter.BreakGlassFor(grains, request, reply);
        if (glass is not null) reply = reply with { Problems = [] };
        if (onlyLooks && reply.Plan is { } wanted && SessionStarter.Changes(wanted) is { } changes)
            reply = reply with { Problems = [changes, .. reply.Problems] };
        if (reply.Plan is not { } plan)
            await ProblemAnswer.Write(context, reply.Problems[0]);
        else
        {
            var budgets = await PreviewBudgets.Read(plan, actor.Tenant, actions, time.GetUtcNow(), context.RequestAborted);
            var lacking = await WorkerOffers.Lacking(grains, actor.Tenant, plan.Requirements.Capabilities, plan.Environment);
            var warnings = lacking.AddRange(await vault.GetWarningsAsync(actor.Tenant, plan, context.RequestAborted));
            await Answer.Json(context, StatusCodes.Status200OK, PreviewSheet.Of(plan, reply, budgets, glass, warnings));
        }
    }
}
