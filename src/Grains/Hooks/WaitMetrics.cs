using System.Diagnostics.Metrics;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Hooks;

/// <summary>Error codes for a queued alert that started no session, in addition to the usual session start refusals.</summary>
internal static class WaitEnd
{
    /// <summary>In order: the webhook's queue was full, the alert expired in the queue, its rule changed, or a user removed it.</summary>
    internal const string Full = "hook_waiting_full", TooLong = "waited_too_long", RuleChanged = "rule_changed", Dropped = "dropped";

    internal static bool IsOne(string? code) => code is TooLong or RuleChanged or Dropped;
}

/// <summary>Counts the outcomes of queued alerts.</summary>
internal sealed class WaitMetrics(Meter meter)
{
    private readonly Counter<long> _ended =
        meter.CreateCounter<long>("hook_waits_total", description: "Number of queued alerts, by outcome");

    /// <summary>Counts an alert that left the queue. Call this after its outcome has been stored.</summary>
    public void Count(string hook, DeliveredAlert ended) =>
        _ended.Add(1, new("hook", hook), new("outcome", WaitEnd.IsOne(ended.Code) ? ended.Code : ended.Outcome.WireName()));
}
