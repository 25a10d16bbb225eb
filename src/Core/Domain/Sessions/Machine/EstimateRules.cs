using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps estimates from delaying or stopping a run. Whatever happens to one, the approval is requested (ADR 47).</summary>
internal static class EstimateRules
{
    /// <summary>Returns the estimates for a run's first event. A run under a standing approval has no approver to read them.</summary>
    public static string? Serialize(CreateSession create)
    {
        if (create.Estimates.IsDefaultOrEmpty || create.Plan is not { GrantMatch: null, RequestedGrant: null })
            return null;
        return JsonSerializer.Serialize(create.Estimates, WireJson.Options);
    }

    public static ImmutableArray<StepEstimate> Deserialize(SessionCreated created) =>
        created.Estimates is { } json ? JsonSerializer.Deserialize<ImmutableArray<StepEstimate>>(json, WireJson.Options) : [];

    /// <summary>Returns the step of the gate to estimate now, or null. No estimate waits for a worker or outlives its policy.</summary>
    public static StepProgress? FindDue(Session session, PlannedGate gate, DecisionContext context)
    {
        if (session.Placement is not { Ready: true, CanEstimate: true } || HasPolicyChanged(session, context))
            return null;
        var steps = gate.StepNumbers.Select(number => session.Steps[number - 1])
            .Where(step => step is { Estimate: not null, IsAhead: true })
            .ToList();
        var firstStart = steps.Where(step => step.InspectedAttempt == step.Attempt).Min(step => step.Inspection?.StartedAt);
        if (context.Now - firstStart >= StepEstimate.Timeout)
            return null;
        return steps.Find(step => step.InspectedAttempt != step.Attempt);
    }

    public static StepEstimate? FindRunning(Session session) =>
        session.Run is { IsInspection: true } run ? session.Steps[run.Key.Step - 1].Estimate : null;

    /// <summary>Returns why a step's estimate has no result, or null.</summary>
    public static string? ExplainGap(Session session, StepProgress step)
    {
        if (step.Estimate is null)
            return null;
        if (step.Inspection is { } inspection)
            return inspection.State == StepState.Failed ? inspection.Detail ?? "its target did not answer" : null;
        return session.Placement.CanEstimate ? "its estimate did not start in time, or under the policy that allowed it" : null;
    }

    private static bool HasPolicyChanged(Session session, DecisionContext context) =>
        context.Policy is { } policy && !session.Plan.PolicyRevision.StartsWith(policy.DecisionRevision, StringComparison.Ordinal);
}
