using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>What comes to hooks, and what it leads to. The page of metrics bounds the names that it shows.</summary>
internal sealed class HookMetrics
{
    private const int MostHooks = 1000;
    private static readonly string[] Results = ["taken", "repeated", "unauthorized", "malformed"];
    private static readonly AlertOutcome[] Outcomes = Enum.GetValues<AlertOutcome>();

    private readonly Counter<long> _deliveries, _alerts;
    private readonly ConcurrentDictionary<string, bool> _seen = new(StringComparer.Ordinal);

    public HookMetrics(Meter meter)
    {
        _deliveries = meter.CreateCounter<long>("hook_deliveries_total", description: "Webhook deliveries, by result");
        _alerts = meter.CreateCounter<long>("hook_alerts_total", description: "Alerts received through webhooks, by outcome");
    }

    /// <summary>A delivery that was handled, with its alerts.</summary>
    public void Taken(Hook hook, HookDelivery delivery)
    {
        Count(hook, delivery.Repeated ? "repeated" : "taken");
        if (delivery.Repeated) return;
        foreach (var (outcome, count) in delivery.Counts) _alerts.Add(count, new("hook", hook.Name), new("outcome", outcome.WireName()));
    }

    /// <summary>A delivery that was turned away.</summary>
    /// <param name="code">The problem's code.</param>
    public void Refused(Hook hook, string code) => Count(hook, code == ApiError.Unauthorized ? code : "malformed");

    private void Count(Hook hook, string result)
    {
        // Series begin at 0, so that the second failure of a hook shows in a rate. More hooks than these are not shown one by one.
        if (_seen.Count < MostHooks && _seen.TryAdd(hook.Name, true))
        {
            foreach (var possible in Results) _deliveries.Add(0, new("hook", hook.Name), new("result", possible));
            foreach (var possible in Outcomes) _alerts.Add(0, new("hook", hook.Name), new("outcome", possible.WireName()));
        }

        _deliveries.Add(1, new("hook", hook.Name), new("result", result));
    }
}
