using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Plans ad hoc commands, including the checks that run before their approval.</summary>
internal sealed class CommandPlanner(
    TenantId tenant, PolicyDataProvider policy, IPlanThreads threads, int formatLevel, Func<PlanRequest, Runbook, Task<PlanReply>> planAsync)
{
    public async Task<PlanReply> PlanAsync(PlanRequest request, Runbook runbook)
    {
        var reply = await planAsync(request, runbook);
        if (formatLevel < FormatLevel.Ninth || reply is not { Plan: { } plain, Problems.IsEmpty: true })
            return reply;
        if (request.Command!.IsHostByHost && formatLevel >= FormatLevel.Eleventh && QueueGrouper.CountLines(plain) is > 0 and var lineCount)
        {
            return await TryAddInspectionsAsync(request, runbook, plain, lineCount)
                ?? await planAsync(request, QueueGrouper.Group(runbook, lineCount));
        }

        if (plain.Gates.All(gate => gate.Automatic))
            return reply;
        if (request.Command!.ShouldShowDiff && SqlCheckPlanner.AddCheck(runbook, plain) is { } sql)
        {
            var withCheck = await planAsync(request, sql);
            return withCheck is { Plan: not null, Problems.IsEmpty: true } && SqlCheckPlanner.IsFree(plain, withCheck.Plan) ? withCheck : reply;
        }

        if (request.Command.ShouldShowDiff && await TryAddPreviewStepsAsync(request, runbook, plain) is { } previewed)
            (runbook, reply) = previewed;
        if (formatLevel < FormatLevel.Tenth || plain.Steps.All(step => step.IsProvenReadOnly))
            return reply;
        return await TryAddInspectionsAsync(request, runbook, reply.Plan!) ?? reply;
    }

    private async Task<(Runbook Runbook, PlanReply Reply)?> TryAddPreviewStepsAsync(PlanRequest request, Runbook runbook, SessionPlan plain)
    {
        var policyData = policy.GetForTenant(tenant);
        var skipsHosts = request.Command!.InlinesPreviews && formatLevel >= FormatLevel.Tenth;
        var previewed = await threads.RunAsync(tenant, () => CommandDiffPlanner.AddPreviews(runbook, plain, policyData, skipsHosts));
        while (previewed is not null && await planAsync(request, previewed) is { Plan: { } plan } reply)
        {
            if (reply.Problems.IsEmpty && CommandDiffPlanner.HasSameApprovals(plain, plan))
                return (previewed, reply);
            previewed = CommandDiffPlanner.RemoveCostlyPreviews(previewed, plan);
        }

        return null;
    }

    private async Task<PlanReply?> TryAddInspectionsAsync(PlanRequest request, Runbook runbook, SessionPlan plan, int groupedLines = 0)
    {
        var planner = new InspectionPlanner(runbook, plan, policy.GetForTenant(tenant), request.Command!.DeclinesDiff);
        if (await threads.RunAsync(tenant, planner.CreateReads) is not { } reads)
            return null;
        var allowed = await planAsync(request with { ApproveOnce = false }, reads);
        var inspected = await threads.RunAsync(tenant, () => planner.AddInspections(allowed.Plan));
        var reply = await planAsync(request, QueueGrouper.Group(inspected, groupedLines));
        return reply is { Plan: not null, Problems.IsEmpty: true } ? reply : null;
    }
}
