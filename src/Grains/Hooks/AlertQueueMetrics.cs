using System.Diagnostics.Metrics;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Hooks;

/// <summary>Error codes for a queued alert that started no session, in addition to the usual session start refusals.</summary>
internal static class AlertQueueErrorCodes
{
    /// <summary>In order: the webhook's queue was full, the alert expired in the queue, its rule changed, or a user removed it.</summary>
    internal const string QueueFull = "hook_waiting_full", Expired = "waited_too_long", RuleChanged = "rule_changed", Dropped = "dropped";

    internal static bool IsDequeueCode(string? code) => code is Expired or RuleChanged or Dropped;
}

/// <summary>Counts the outcomes of queued alerts.</summary>
internal sealed class AlertQueueMetrics(Meter meter)
{
    private readonly Counter<long> _outcomes =
        meter.CreateCounter<long>("hook_waits_total", description: "Number of queued alerts, by outcome");

    /// <summary>Counts an alert that left the queue. Call this after its outcome has been stored.</summary>
    public void RecordOutcome(string hook, DeliveredAlert alert) =>
        _outcomes.Add(1, new("hook", hook), new("outcome", AlertQueueErrorCodes.IsDequeueCode(alert.Code) ? alert.Code : alert.Outcome.ToWireName()));
}
