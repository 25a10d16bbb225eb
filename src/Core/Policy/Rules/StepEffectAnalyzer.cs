using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Determines whether running a step can leave a change behind. It decides how failures are reported, never what needs approval.</summary>
public static class StepEffectAnalyzer
{
    /// <summary>
    /// Returns false if the step's command only reads, as any user. A manual step can change anything, and so can a step whose author
    /// gave it a rollback, unless both commands are proven read-only and inspect the system.
    /// </summary>
    public static bool CanMakeChanges(PlannedStep step, EnvironmentProfile profile, PolicyData data) => step switch
    {
        { Ask: not null } => true,
        { EnforceReadOnly: true } => false,
        { Rollback: not null } => !ReadOnlyStepAnalyzer.IsProvenReadOnly(step, profile, data),
        _ => !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data),
    };
}
