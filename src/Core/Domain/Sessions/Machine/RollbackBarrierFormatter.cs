using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tells an operator what stays at a <see cref="RollbackBarrier"/>, and what passing it would remove.</summary>
internal static class RollbackBarrierFormatter
{
    public static string FormatPause(Session session, RollbackBarrier barrier) =>
        $"The rollback stopped, because {FormatCause(session, barrier)} and may depend on earlier changes. "
        + $"Those stay in place. Going further would {FormatLoss(session, barrier)}";

    public static string FormatDirective(Session session, RollbackBarrier barrier)
    {
        var cause = FormatCause(session, barrier);
        if (barrier.IsReached)
            return $"although {cause}, {FormatLoss(session, barrier)}, then mark the run as failed";
        return $"roll back {session.Labels.Mention(barrier.Allowed)}, then pause, because {cause}";
    }

    private static string FormatCause(Session session, RollbackBarrier barrier)
    {
        var isOffered = barrier.Irreversible.Select(number => session.Plan.Steps[number - 1])
            .All(step => (step.OfferedUndo is not null && !RefusedUndoRules.LacksUndo(session, step)) || RefusedUndoRules.IsOffered(session, step));
        return $"{FormatSteps(session, barrier.Irreversible)} {(isOffered ? "can be undone only after the run" : "cannot be undone")}";
    }

    private static string FormatLoss(Session session, RollbackBarrier barrier)
    {
        var steps = barrier.Withheld.Select(number => session.Plan.Steps[number - 1]).ToList();
        var text = $"roll back {FormatSteps(session, barrier.Withheld)}";
        var places = steps.SelectMany(ListWrittenPlaces).Distinct(StringComparer.Ordinal).ToList();
        if (places.Count > 0)
            text += $" and remove what was written to {PauseMessages.FormatNameList(places)}";
        var reversedRestarts = session.Plan.Steps
            .Where(step => session.Steps[step.Number - 1].State == StepState.RolledBack && RollbackBarrier.AppliesFiles(step))
            .Where(step => HostChangeRules.FindStepsOnSameHosts(step, steps).Any()).Select(step => step.Number).ToImmutableArray();
        return reversedRestarts.IsEmpty ? text : $"{text}, without repeating {FormatSteps(session, reversedRestarts)}";
    }

    private static IEnumerable<string> ListWrittenPlaces(PlannedStep step) =>
        step.Rollback is { Automatic: true } ? TargetKinds.Get<IUndoRiskRules>(step).ListWrittenPlaces(step) : [];

    private static string FormatSteps(Session session, ImmutableArray<int> numbers) =>
        PauseMessages.FormatNameList([.. numbers.Select(session.Labels.MentionWithName)]);
}
