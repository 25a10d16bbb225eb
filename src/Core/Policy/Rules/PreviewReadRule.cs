using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Decides whether the read of an inspection can run before anyone has approved its step. Servers and workers both ask.</summary>
public static class PreviewReadRule
{
    /// <summary>Returns the step that policy sees for a read on the target of a change.</summary>
    public static PlannedStep CreateRead(PlannedStep change, StepCommand command)
    {
        var inspected = change with { Preview = null, Inspection = new() { Command = command } };
        return PreviewStepFactory.CreateFromStep(inspected) with
        {
            BlastRadius = BlastRadius.Low,
            Critical = false,
            Destructive = false,
            Irreversible = false,
            Rollback = null,
            HostChange = null,
            Inspection = null,
            Targets = [],
        };
    }

    public static bool Allows(PlannedStep read, EnvironmentProfile profile, PolicyData policy)
    {
        var isProd = EnvironmentProfileCatalog.GetRules(profile).Environment == TargetEnvironment.Prod;
        if (isProd && !policy.ShouldAutoApproveReads(profile))
            return false;
        return PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(read, profile), policy).Verdict == Verdict.Allow;
    }
}
