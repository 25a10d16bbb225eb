using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Lets the remaining reads of an ad hoc run go ahead after one of them fails, as when <c>grep</c> finds nothing. The run fails at its end.
/// A read that guards a later change, or whose failure rolls back an earlier one, still stops the run.
/// </summary>
internal static class ReadBatchRules
{
    /// <summary>Returns whether the step has failed, and it and all later steps only read.</summary>
    public static bool CanDeferFailure(Session session, PlannedStep step) =>
        session.Plan.RunbookId == AdHocCommand.RunbookId
        && !SqlScript.IsPrecheck(step.Command)
        && step.Number < session.Steps.Length
        && session.Steps[step.Number - 1] is { State: StepState.Failed, Outcome: not StepOutcome.Unknown }
        && session.Steps[step.Number - 1].Reason is StepReason.ExitCode or StepReason.Timeout or StepReason.Unreachable
        && session.Plan.Steps.Skip(step.Number - 1).All(read => read is { IsProvenReadOnly: true, OnFailure: OnFailure.Fail });

    /// <summary>Returns the first read that failed, once no step remains.</summary>
    public static PlannedStep? FindDeferredFailure(Session session, int nextStep) =>
        nextStep > session.Steps.Length ? session.Plan.Steps.FirstOrDefault(step => CanDeferFailure(session, step)) : null;
}
