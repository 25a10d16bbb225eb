using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What is known about a worker that was lost while it ran a step.</summary>
internal enum LossEvidence
{
    /// <summary>The worker does not answer. It may be frozen or cut off, and its processes may still run.</summary>
    Silent,

    /// <summary>The worker closed its connection and did not return, or it no longer knows the step.</summary>
    Gone,

    /// <summary>The worker restarted and confirmed that no process of the step is left.</summary>
    ProcessesStopped,
}

/// <summary>Decides whether the work of an interrupted step can still take effect. While it can, a rollback could overtake it.</summary>
internal static class InterruptedWork
{
    /// <summary>Whether the step can no longer change anything.</summary>
    public static bool HasStopped(PlannedStep step, LossEvidence evidence) => evidence switch
    {
        LossEvidence.ProcessesStopped => IsLocal(step),
        // Such a step changes nothing outside the sandbox that was lost with its worker.
        LossEvidence.Gone => IsLocal(step) && step.Connector != "host" && step.Writable.IsDefaultOrEmpty,
        _ => false,
    };

    /// <summary>Whether all of the step's work is done by processes on the worker, so that it ends with them.</summary>
    public static bool IsLocal(PlannedStep step) =>
        step.Connector is null or "command" or "host" && step.Network.IsDefaultOrEmpty && step.Services.IsDefaultOrEmpty;

    /// <summary>What an operator must check before the rollback is safe.</summary>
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
