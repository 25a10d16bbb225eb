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
    private const int MaxTrackedHooks = 1000;
    private static readonly string[] Results = ["taken", "repeated", "unauthorized", "malformed"];
    private static readonly AlertOutcome[] Outcomes = Enum.GetValues<AlertOutcome>();

    private readonly Counter<long> _deliveries, _alerts;
    private readonly ConcurrentDictionary<string, bool> _initializedHooks = new(StringComparer.Ordinal);

    public HookMetrics(Meter meter)
    {
        _deliveries = meter.CreateCounter<long>("hook_deliveries_total", description: "Webhook deliveries, by result");
        _alerts = meter.CreateCounter<long>("hook_alerts_total", description: "Alerts received through webhooks, by outcome");
    }

    /// <summary>Records an accepted delivery and, unless it is a duplicate, the outcomes of its alerts.</summary>
    public void RecordAcceptedDelivery(Hook hook, HookDelivery delivery)
    {
        IncrementDeliveryCount(hook, delivery.Repeated ? "repeated" : "taken");
        if (delivery.Repeated) return;
        foreach (var (outcome, count) in delivery.Counts) _alerts.Add(count, new("hook", hook.Name), new("outcome", outcome.ToWireName()));
    }

    /// <summary>Records a rejected delivery as <c>unauthorized</c> or <c>malformed</c>, depending on the error code.</summary>
    public void RecordRejectedDelivery(Hook hook, string errorCode) =>
        IncrementDeliveryCount(hook, errorCode == ApiError.Unauthorized ? errorCode : "malformed");

    private void IncrementDeliveryCount(Hook hook, string result)
    {
        // Initialize each series to 0, so that rate queries can detect its first increment. Hooks beyond the limit are not reported
        // individually.
        if (_initializedHooks.Count < MaxTrackedHooks && _initializedHooks.TryAdd(hook.Name, true))
        {
            foreach (var knownResult in Results) _deliveries.Add(0, new("hook", hook.Name), new("result", knownResult));
            foreach (var knownOutcome in Outcomes) _alerts.Add(0, new("hook", hook.Name), new("outcome", knownOutcome.ToWireName()));
        }

        _deliveries.Add(1, new("hook", hook.Name), new("result", result));
    }
}
