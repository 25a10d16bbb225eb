using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>Checks the steps that run on workers to verify that no two sessions act on the same declared target concurrently.</summary>
internal sealed class TargetChecker(RunContext run, SimulatedStore store)
{
    private readonly List<Acting> _acting = [];

    /// <summary>Checks a step whose process is about to start.</summary>
    /// <param name="lives">Returns whether the step's worker is still alive. The process dies with its worker.</param>
    public void Starts(CommandFrame command, Func<bool> lives)
    {
        if (store.Find(command.SessionId) is not { } session) return;
        var step = session.Plan.Steps[command.StepNumber - 1];
        if (step.Targets.IsDefaultOrEmpty) return;
        var timeout = command.IsRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds;
        _acting.RemoveAll(a => !a.Lives());
        foreach (var other in _acting.Where(a => a.Command.SessionId != command.SessionId && a.Targets.Intersect(step.Targets).Any()))
        {
            // A frozen worker kills its process after the timeout, and no other component can detect that (docs/guides/targets.md).
            if (run.Time.GetUtcNow() >= other.Bound)
                run.Reach(Situation.OrphanBeyondBound);
            else
                run.Violated(
                    "targets",
                    $"session {command.SessionId} acts on {string.Join(' ', step.Targets)} while session {other.Command.SessionId} does"
                );
        }

        _acting.Add(new(command, [.. step.Targets], lives, run.Time.GetUtcNow() + TimeSpan.FromSeconds(timeout)));
    }

    public void Ends(CommandFrame command) =>
        _acting.RemoveAll(a =>
            a.Command.AssignmentId == command.AssignmentId && a.Command.StepNumber == command.StepNumber && a.Command.IsRollback == command.IsRollback
        );

    private sealed record Acting(CommandFrame Command, string[] Targets, Func<bool> Lives, DateTimeOffset Bound);
}
