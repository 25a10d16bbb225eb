using System.Diagnostics.Metrics;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Hooks;

/// <summary>Why a waiting alert started nothing, beyond the refusals of any start.</summary>
internal static class WaitEnd
{
    /// <summary>The hook had no place for it, its time passed, its rule changed, or somebody dropped it.</summary>
    internal const string Full = "hook_waiting_full", TooLong = "waited_too_long", RuleChanged = "rule_changed", Dropped = "dropped";

    internal static bool IsOne(string? code) => code is TooLong or RuleChanged or Dropped;
}

/// <summary>What became of alerts that waited for their turn.</summary>
internal sealed class WaitMetrics(Meter meter)
{
    private readonly Counter<long> _ended =
        meter.CreateCounter<long>("hook_waits_total", description: "Number of queued alerts, by outcome");

    /// <summary>Counts one once it is stored.</summary>
    public void Count(string hook, DeliveredAlert ended) =>
        _ended.Add(1, new("hook", hook), new("outcome", WaitEnd.IsOne(ended.Code) ? ended.Code : ended.Outcome.WireName()));
}
