using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>A command keeps running on its host when its connection is lost.</summary>
internal sealed class HostInterruptionRules : IInterruptionRules
{
    public bool OutlivesWorker(PlannedStep step) => true;

    public string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts) =>
        $"it is no longer running on {unknownHosts ?? "its hosts"}";
}
