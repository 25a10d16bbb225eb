using Cavra.Actors.Identity;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Hooks;

/// <summary>Processes one webhook's deliveries sequentially and starts their sessions. Keyed by webhook ID.</summary>
[Alias("cavra.IHookReceiver"), Version(1)]
public interface IHookReceiver : IGrainWithStringKey
{
    /// <summary>Processes a delivery and stores its record. A duplicate delivery returns the original record.</summary>
    [Alias("Receive")]
    Task<HookDelivery> ReceiveDeliveryAsync(ReceivedAlerts received);

    /// <summary>
    /// Starts queued alerts in order, within the webhook's limits, and cancels waiting sessions whose alert is no longer reported. Returns
    /// true if more work is ready immediately.
    /// </summary>
    [Alias("Wake")]
    Task<bool> ProcessPendingWorkAsync();

    /// <summary>Drops all queued alerts and returns how many were dropped.</summary>
    [Alias("DropWaiting")]
    Task<int> DropWaitingAlertsAsync(Actor actor, string? traceId);
}
