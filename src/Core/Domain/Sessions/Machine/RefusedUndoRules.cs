using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Rules for a step that may run although a host cannot save its files (<see cref="PlannedHostChange.IsUndoOptional"/>).</summary>
internal static class RefusedUndoRules
{
    /// <summary>Returns whether the step ran unsaved on any host. It then counts as a step without a rollback.</summary>
    public static bool HasRunUnsaved(Session session, PlannedStep step) =>
        step is { IsDryRun: false, HostChange.IsUndoOptional: true } && HasRefusal(session.Steps[step.Number - 1]);

    /// <summary>Returns whether the step ran unsaved, or has yet to run and its preview found that it would.</summary>
    public static bool IsUnsaved(Session session, PlannedStep step) => HasRunUnsaved(session, step)
        || (step.HostChange is { IsUndoOptional: true } && !session.Steps[step.Number - 1].Dispatched && IsRefusedInPreview(session, step));

    /// <summary>Returns whether the approvers were told that the step may not be undoable.</summary>
    public static bool CanRunUnsaved(Session session, PlannedStep step) =>
        step.HostChange is { IsUndoOptional: true } && (step.Preview is null || IsRefusedInPreview(session, step));

    /// <summary>Corrects the planned effect with what the hosts have reported.</summary>
    public static StepEffect Apply(StepEffect effect, Session session, PlannedStep step)
    {
        if (step.IsDryRun || step.HostChange is not { IsUndoOptional: true } change)
            return effect;
        if (HasRunUnsaved(session, step))
            return effect with { Reversal = Reversal.None };
        if (session.Steps[step.Number - 1].State is StepState.Succeeded or StepState.RolledBack)
            return effect with { Reversal = change.HasServices ? Reversal.State : Reversal.Exact };
        return IsRefusedInPreview(session, step) ? effect with { Reversal = Reversal.None } : effect;
    }

    private static bool IsRefusedInPreview(Session session, PlannedStep step) => step.Preview is { } preview
        && session.Plan.Steps.Any(other => other.StepId == preview.PreviewStepId && HasRefusal(session.Steps[other.Number - 1]));

    private static bool HasRefusal(StepProgress progress) => progress.WasUnsavedBefore || progress.Hosts.Values.Any(host => host.IsUndoRefused);
}
