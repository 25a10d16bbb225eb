using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The available evidence about a worker that was lost while running a step.</summary>
internal enum WorkerLossEvidence
{
    /// <summary>The worker is not responding. It may be frozen or disconnected, and its processes may still be running.</summary>
    Silent,

    /// <summary>The worker closed its connection and did not return, or it no longer knows the step.</summary>
    Gone,

    /// <summary>The worker restarted and confirmed that no process of the step is left.</summary>
    ProcessesStopped,
}

/// <summary>
/// Determines whether an interrupted step can still have side effects. A rollback that starts earlier could race with the step.
/// </summary>
internal static class InterruptedStepAnalyzer
{
    /// <summary>Returns whether the step can no longer change anything.</summary>
    public static bool HasStopped(PlannedStep step, WorkerLossEvidence evidence) => evidence switch
    {
        not WorkerLossEvidence.Silent when GuardRules.CanRollBackAfterLoss(step) => true,
        WorkerLossEvidence.ProcessesStopped => RunsOnlyOnWorker(step),
        // Such a step can only change its sandbox, which was lost with the worker.
        WorkerLossEvidence.Gone =>
            RunsOnlyOnWorker(step) && !StepConnectorRegistry.GetForStep(step).HasMachineAccess && step.Writable.IsDefaultOrEmpty,
        _ => false,
    };

    /// <summary>Returns whether the step does all of its work in processes on the worker, so that the work ends when they exit.</summary>
    public static bool RunsOnlyOnWorker(PlannedStep step) =>
        StepConnectorRegistry.FindForStep(step) is { RunsOnWorker: true } && step.Network.IsDefaultOrEmpty && step.Services.IsDefaultOrEmpty
        && !MayContinueAtTarget(step);

    /// <summary>Describes what an operator must verify before it is safe to roll back.</summary>
    public static string DescribeRollbackPrecheck(PlannedStep step, StepProgress progress, string worker)
    {
        if (!step.Services.IsDefaultOrEmpty)
            return $"'systemctl list-jobs' on worker {worker} shows no job for {PauseMessages.FormatNameList([.. step.Services])}";
        var unknown = progress.Hosts.Values.Where(h => h.Outcome == StepOutcome.Unknown).Select(h => h.Host).ToList();
        var unknownHosts = unknown.Count == 0 ? null : PauseMessages.FormatNameList(unknown);
        if (TargetKinds.Find<IInterruptionRules>(step)?.DescribeFinishedWork(step, worker, unknownHosts) is { } finished)
            return finished;
        var location = step.Network.IsDefaultOrEmpty ? "" : $" at {PauseMessages.FormatNameList([.. step.Network])}";
        return StepConnectorRegistry.FindForStep(step)?.DescribeFinishedWork(location)
            ?? $"its processes on worker {worker} have ended" + (location.Length == 0 ? "" : $" and its requests{location} have finished");
    }

    private static bool MayContinueAtTarget(PlannedStep step)
    {
        if (TargetKinds.Find<IInterruptionRules>(step) is { } rules)
            return rules.OutlivesWorker(step);
        return step.HasTargets || TargetKinds.FindForStep(step) is not null;
    }
}
