using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>What follows a failure, and what a profile demands for it.</summary>
internal static class FailureRules
{
    /// <summary>
    /// What a failed step leads to. The step may override the environment's default, but where rollback is mandatory only towards more caution:
    /// rollback before pause before fail. In dev, where nobody may be there to answer a pause, a failure undoes the steps before it that ask for
    /// that.
    /// </summary>
    /// <param name="undoesEarlier">Whether a step before it is undone after a failure.</param>
    public static OnFailure Resolve(RunbookStep step, StepPhase phase, bool undoesEarlier, ProfileRules profile)
    {
        if (step.OnFailure == OnFailure.Continue && (!profile.RollbackMandatory || OnlyLooks(step, phase)))
            return OnFailure.Continue;
        // Whoever could not do what was asked is there, and says how it goes on.
        var rollsBack = step is { Rollback: not null, Ask: null } && (step.RequiresRollback || profile.RollbackMandatory);
        rollsBack |= profile.Environment == TargetEnvironment.Dev && undoesEarlier;
        var byDefault = rollsBack ? OnFailure.Rollback : profile.Environment == TargetEnvironment.Dev ? OnFailure.Fail : OnFailure.Pause;
        if (step.OnFailure is not { } wanted)
            return byDefault;
        return profile.RollbackMandatory && Caution(wanted) < Caution(byDefault) ? byDefault : wanted;
    }

    /// <summary>Retries after the first run: what the runbook says, else none for what destroys, one for idempotent checks, else none.</summary>
    public static int Retries(RunbookStep step, StepPhase phase, bool destructive) =>
        step.MaxRetries ?? (!destructive && IsCheck(step, phase) && step.Idempotent ? 1 : 0);

    /// <summary>
    /// Whether the profile wants a rollback that the step lacks. Checks before and after change nothing and are exempt while their blast radius is
    /// low and they destroy nothing.
    /// </summary>
    public static bool LacksRollback(RunbookStep step, StepPhase phase, bool destructive, ProfileRules profile) =>
        profile.RollbackMandatory && step.Rollback is null && !step.Irreversible
        && (destructive || !OnlyLooks(step, phase));

    private static bool OnlyLooks(RunbookStep step, StepPhase phase) =>
        IsCheck(step, phase) && !step.Destructive && step.BlastRadius == BlastRadius.Low;

    private static bool IsCheck(RunbookStep step, StepPhase phase) => phase != StepPhase.Main || step.IsCheck;

    private static int Caution(OnFailure action) => action switch
    {
        OnFailure.Rollback => 2,
        OnFailure.Pause => 1,
        OnFailure.Fail => 0,
        _ => -1,
    };
}
