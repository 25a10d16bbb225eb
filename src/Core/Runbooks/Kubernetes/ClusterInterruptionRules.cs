using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>A cluster finishes the request that it has received, even if the worker is lost.</summary>
internal sealed class ClusterInterruptionRules : IInterruptionRules
{
    public bool OutlivesWorker(PlannedStep step) => !step.EnforceReadOnly;

    public string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts) =>
        $"its processes on worker {worker} have ended and cluster {step.Cluster!.Name} has finished its last request";
}
