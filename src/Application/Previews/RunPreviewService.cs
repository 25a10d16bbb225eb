using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Previews;

/// <summary>Returns a plan for review without creating a session.</summary>
public sealed class RunPreviewService(
    IGrainFactory grains, ITargetActionReader targetActions, ServiceAccountAuthorizer accountLimits, VaultPreflightChecker vaultPreflight,
    WorkerAcceptanceChecker workerAcceptance, TimeProvider time, IInputFileStore files, GrantOfferBuilder grants)
{
    /// <summary>Builds the plan for a request and returns its preview.</summary>
    public async Task<EditResult<PreviewSheet>> BuildPreviewAsync(PlanRequest request, bool requireReadOnly, CancellationToken token)
    {
        var actor = request.Actor;
        var reply = await grains.PlanSessionAsync(accountLimits.LimitInference(request), token);
        if (reply.Plan is not null) request = request.WithTicketFor(reply.Plan.Environment);
        if (accountLimits.CheckScope(request, reply.Plan) is { } refusal) return new(null, refusal);

        var unproven = ProvenReadRule.FindRefusal(request, reply);
        var breakGlassId = await SessionStarter.FindBreakGlassOverrideAsync(grains, request, reply);
        if (breakGlassId is not null) reply = reply with { Problems = [] };
        if (requireReadOnly && reply.Plan is { } requestedPlan && SessionStarter.RefuseIfMutating(requestedPlan) is { } mutationRefusal)
            reply = reply with { Problems = [mutationRefusal, .. reply.Problems] };
        if (unproven is not null) reply = reply with { Problems = [unproven] };
        if (reply.Plan is not { } plan) return new(null, reply.Problems[0]);
        var budgets = await ActionBudgetCalculator.LoadForPlanAsync(plan, actor.Tenant, targetActions, time.GetUtcNow(), token);
        var warnings = await ListWarningsAsync(request, reply, plan, token);
        var sheet = PreviewSheet.FromPlan(plan, reply, budgets, breakGlassId, warnings);
        return new(await workerAcceptance.ApplyAsync(sheet, plan, actor.Tenant));
    }

    private async Task<ImmutableArray<string>> ListWarningsAsync(PlanRequest request, PlanReply reply, SessionPlan plan, CancellationToken token)
    {
        var actor = request.Actor;
        var capabilityWarnings = await WorkerCapabilityChecker.GetMissingCapabilityWarningsAsync(
            grains, actor.Tenant, plan.Requirements.Capabilities, plan.Environment);
        var warnings = capabilityWarnings.AddRange(await vaultPreflight.GetWarningsAsync(actor.Tenant, plan, token));
        if (!reply.Warnings.IsDefault) warnings = warnings.AddRange(reply.Warnings);
        if (request.Draft is { } draft)
            warnings = warnings.AddRange(MarkdownPlanReviewer.FindWarnings(draft).Select(warning => warning.Message));
        if (request is { Draft: null, Command: null }
            && await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).GetRunbookAsync(plan.RunbookId, plan.RunbookVersion) is { } stored)
            warnings = warnings.AddRange(MarkdownRunbookWarnings.ForStoredRunbook(stored))
                .AddRange(MarkdownPlanReviewer.FindWarnings(stored.Source).Select(warning => warning.Message));
        warnings = warnings.AddRange(await PlaybookWarningFinder.FindAsync(files, actor.Tenant, plan, token));
        if (!reply.Problems.Any(problem => problem.Code == ApiError.KubeClusterInvalid))
            warnings = warnings.AddRange(MissingClusterDetector.GetWarnings(plan));
        if (reply.Problems.IsEmpty && await grants.DescribeCoverageAsync(request, reply, token) is { } coverage)
            warnings = warnings.Insert(0, coverage);
        return warnings;
    }
}
