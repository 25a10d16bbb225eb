using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The available evidence about a worker that was lost while running a step.</summary>
internal enum LossEvidence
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
internal static class InterruptedWork
{
    /// <summary>Returns whether the step can no longer change anything.</summary>
    public static bool HasStopped(PlannedStep step, LossEvidence evidence) => evidence switch
    {
        LossEvidence.ProcessesStopped => IsLocal(step),
        // Such a step can only change its sandbox, which was lost with the worker.
        LossEvidence.Gone => IsLocal(step) && step.Connector != "host" && step.Writable.IsDefaultOrEmpty,
        _ => false,
    };

    /// <summary>Returns whether the step does all of its work in processes on the worker, so that the work ends when they exit.</summary>
    public static bool IsLocal(PlannedStep step) =>
        step.Connector is null or "command" or "host" && step.Network.IsDefaultOrEmpty && step.Services.IsDefaultOrEmpty;

    /// <summary>Describes what an operator must verify before it is safe to roll back.</summary>
    public static string DescribeCheck(PlannedStep step, StepProgress progress, string worker)
    {
        if (!step.Hosts.IsDefaultOrEmpty)
        {
            var unknown = progress.Hosts.Values.Where(h => h.Outcome == StepOutcome.Unknown).Select(h => h.Host).ToList();
            return $"it is no longer running on {(unknown.Count == 0 ? "its hosts" : PauseWords.Named(unknown))}";
        }

        if (!step.Services.IsDefaultOrEmpty) return $"'systemctl list-jobs' on worker {worker} shows no job for {PauseWords.Named([.. step.Services])}";
        var where = step.Network.IsDefaultOrEmpty ? "" : $" at {PauseWords.Named([.. step.Network])}";
        return step.Connector switch
        {
            "sql" => $"the database{where} has finished the statement",
            "http" or "mcp" => $"the service{where} has finished the request",
            _ => $"its processes on worker {worker} have ended" + (where.Length == 0 ? "" : $" and its requests{where} have finished"),
        };
    }
}
