using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Records metrics for webhook deliveries and alert outcomes. The metrics exporter limits the number of hook names that it exposes.
/// </summary>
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

    /// <summary>Records an accepted delivery and, unless it is a duplicate, the outcomes of its alerts.</summary>
    public void Taken(Hook hook, HookDelivery delivery)
    {
        Count(hook, delivery.Repeated ? "repeated" : "taken");
        if (delivery.Repeated) return;
        foreach (var (outcome, count) in delivery.Counts) _alerts.Add(count, new("hook", hook.Name), new("outcome", outcome.WireName()));
    }

    /// <summary>Records a rejected delivery as <c>unauthorized</c> or <c>malformed</c>, depending on the error code.</summary>
    public void Refused(Hook hook, string code) => Count(hook, code == ApiError.Unauthorized ? code : "malformed");

    private void Count(Hook hook, string result)
    {
        // Initialize each series to 0, so that rate queries can detect its first increment. Hooks beyond the limit are not reported
        // individually.
        if (_seen.Count < MostHooks && _seen.TryAdd(hook.Name, true))
        {
            foreach (var possible in Results) _deliveries.Add(0, new("hook", hook.Name), new("result", possible));
            foreach (var possible in Outcomes) _alerts.Add(0, new("hook", hook.Name), new("outcome", possible.WireName()));
        }

        _deliveries.Add(1, new("hook", hook.Name), new("result", result));
    }
}
