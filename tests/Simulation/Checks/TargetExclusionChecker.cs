using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>Checks the steps that run on workers to verify that no two sessions act on the same declared target concurrently.</summary>
internal sealed class TargetExclusionChecker(SimulationContext run, SimulatedStore store)
{
    private readonly List<ActiveTargetUse> _activeUses = [];

    /// <summary>Checks a step whose process is about to start.</summary>
    /// <param name="isWorkerAlive">Returns whether the step's worker is still alive. The process dies with its worker.</param>
    public void OnStepStarted(CommandFrame command, Func<bool> isWorkerAlive)
    {
        if (store.FindSession(command.SessionId) is not { } session) return;
        var step = session.Plan.Steps[command.StepNumber - 1];
        if (step.Targets.IsDefaultOrEmpty) return;
        var timeout = command.IsRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds;
        _activeUses.RemoveAll(a => !a.IsWorkerAlive());
        foreach (var other in _activeUses.Where(a => a.Command.SessionId != command.SessionId && a.Targets.Intersect(step.Targets).Any()))
        {
            // A frozen worker kills its process after the timeout, and no other component can detect that (docs/guides/rolling-updates.md).
            if (run.Time.GetUtcNow() >= other.Deadline)
                run.RecordSituation(CoverageSituation.OrphanPastDeadline);
            else
                run.ReportViolation(
                    "targets",
                    $"session {command.SessionId} acts on {string.Join(' ', step.Targets)} while session {other.Command.SessionId} does"
                );
        }

        _activeUses.Add(new(command, [.. step.Targets], isWorkerAlive, run.Time.GetUtcNow() + TimeSpan.FromSeconds(timeout)));
    }

    public void OnStepEnded(CommandFrame command) =>
        _activeUses.RemoveAll(a =>
            a.Command.AssignmentId == command.AssignmentId && a.Command.StepNumber == command.StepNumber && a.Command.IsRollback == command.IsRollback
        );

    private sealed record ActiveTargetUse(CommandFrame Command, string[] Targets, Func<bool> IsWorkerAlive, DateTimeOffset Deadline);
}
