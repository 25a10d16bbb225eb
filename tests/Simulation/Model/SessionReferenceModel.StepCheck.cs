using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Rules for a policy or inventory that has changed since planning. The model knows neither, so it checks only how the session reacts.
/// </summary>
internal static partial class SessionReferenceModel
{
    private const int StepCheckGateIndex = -3;
    private const string StricterQuorum = "2 of approver";

    private static bool HasRule(ModelEvent e, string prefix) => e.Payload.TryGetProperty("rules", out var rules)
        && rules.EnumerateArray().Any(rule => rule.GetProperty("id").GetString()!.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A standing approval opens only planned gates, and none after people have been asked.</summary>
    private static bool IsGrantedGate(ModelSession session, ModelEvent e, ModelRequiredGate? needed) =>
        needed is { Gate: >= 0 } && HasRule(e, "auto.grant") && session.Gates.All(gate => gate.Automatic);

    /// <summary>Once a standing approval has stopped, people are asked about the rest of the gate that it opened.</summary>
    private static ModelRequiredGate? FindLostGrantGate(ModelSession session, ModelEvent e)
    {
        var granted = session.Gates.LastOrDefault(gate => gate.Automatic && gate.Steps.Contains(session.NextStep));
        if (granted is null || !HasRule(e, "grant.not-covered")) return null;
        ImmutableArray<int> steps = [.. granted.Steps.Where(n => n >= session.NextStep && session.GetStep(n).IsUpcoming)];
        return new(StepCheckGateIndex, steps, [.. steps.Select(n => session.GetStep(n).Attempt)], granted.Quorum, false);
    }

    private static bool IsLateDenial(ModelEvent e) => e.GetString("verdict") == "deny" && (HasRule(e, "requirement.") || HasRule(e, "inventory."));

    private static ModelSession ApplyLateDenial(ModelSession session, ModelEvent e)
    {
        RequireEqual(e.Step, session.NextStep, "the step denied");
        RequireEqual(e.GetString("assignment_id"), null, "who gets a denied command");
        return ApplyTransition(session, e, "executing", null) with { FollowUp = new("denied", session.NextStep, "late") };
    }

    /// <summary>After a late denial, the session never continues or rolls back on its own. It ends only if it has changed nothing.</summary>
    private static RequiredFollowUp GetFollowUpAfterLateDenial(ModelSession session, int step)
    {
        var hasChanged = session.Steps.Any(s => s.HasRun && !session.Plan.Steps[s.Number - 1].IsManual
            && session.Plan.Steps.All(other => other.PreviewStep != s.Number));
        return new(session.Plan.Steps[step - 1].OnFailure == "fail" && !hasChanged ? "fail" : "pause", Reason: "policy_denied");
    }

    /// <summary>Raises the quorum of the planned approval, or returns an additional approval that starts with the next step.</summary>
    private static ModelRequiredGate? ApplyNewRequirement(ModelSession session, ModelEvent e, ModelRequiredGate? planned)
    {
        if (!HasRule(e, "requirement.")) return planned;
        if (planned is not null) return planned with { Quorum = StricterQuorum };
        var steps = e.GetInt32Array("step_numbers");
        Require(steps[0] == session.NextStep && steps.All(n => session.GetStep(n).IsUpcoming), "asked again about steps that are not ahead");
        return new(StepCheckGateIndex, steps, [.. steps.Select(n => session.GetStep(n).Attempt)], StricterQuorum, false);
    }
}
