using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Finds the steps that an undo skips before it interrupts a service. Any change or manual step could have been the drain.</summary>
internal static class SkippedPreparationFinder
{
    public const int MaxSteps = 5;

    /// <summary>Returns the last such steps.</summary>
    /// <param name="rolledBack">The steps whose written rollbacks are part of the undo.</param>
    public static ImmutableArray<string> Find(Session session, UndoPart part, ImmutableArray<int> rolledBack)
    {
        if (part.Steps.Where(HostUndoRules.InterruptsService).MaxBy(step => step.Number) is not { } service)
            return [];
        // The rollback of a later step, such as the return to the load balancer, drains the service again.
        var paired = rolledBack.Any(number => number > service.Number) ? rolledBack : [];
        var skipped = session.Plan.Steps.Take(service.Number - 1).ExceptBy(paired, step => step.Number)
            .Where(step => step.Wave is null || step.Wave.Hosts.Any(part.Hosts.Contains))
            .Where(step => IsNotRepeated(step, session.Steps[step.Number - 1]) || IsTemporary(step, service, part));
        return [.. skipped.TakeLast(MaxSteps).Select(step => $"step {step.Number} ({step.Name})")];
    }

    private static bool IsNotRepeated(PlannedStep step, StepProgress progress)
    {
        if (step.Ask is not null)
            return progress.State == StepState.Succeeded;
        var isRead = !step.IsChange || step.IsRepeatableCheck;
        return progress.MayHaveActed && !isRead && step.Rollback is not { Automatic: true } && !ReloadDetector.IsRestartOrReload(step);
    }

    /// <summary>A host's files are restored together, so a maintenance flag that the run set and cleared is not set again.</summary>
    private static bool IsTemporary(PlannedStep step, PlannedStep service, UndoPart part)
    {
        if (!part.Undo.Steps.Contains(step.Number))
            return false;
        var changedLater = part.Steps.Where(later => later.Number > service.Number).SelectMany(HostUndoRules.ListRestoredPaths);
        return changedLater.Intersect(HostUndoRules.ListRestoredPaths(step), StringComparer.Ordinal).Any();
    }
}
