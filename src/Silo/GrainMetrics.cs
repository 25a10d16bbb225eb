using System.Diagnostics.Metrics;

namespace Cavra.Actors.Silo;

/// <summary>
/// Publishes grain metrics under Cavra's own names, which the dashboards use. Activation and reminder figures come from the Orleans meter.
/// Orleans does not report pending calls per grain, so this filter counts the server's outgoing calls.
/// </summary>
internal sealed class GrainMetrics : IOutgoingGrainCallFilter, IDisposable
{
    private const string OrleansMeter = "Microsoft.Orleans";
    private const string Activations = "orleans-catalog-activations";
    private const string Tardiness = "orleans-reminders-tardiness";

    // Pending calls, bucketed by grain ID hash so that memory use does not depend on the number of grains.
    private readonly int[] _waiting = new int[4096];
    private readonly MeterListener _orleans = new();
    private readonly Lock _reading = new();
    private readonly Histogram<double> _lag;
    private long _activations;

    public GrainMetrics(Meter meter)
    {
        _lag = meter.CreateHistogram(
            "reminder_lag_seconds", "s", "Delay between a reminder's due time and when it fires",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 0.5, 1, 5, 15, 60, 300, 3600] });
        _orleans.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == OrleansMeter && instrument.Name is Activations or Tardiness) listener.EnableMeasurementEvents(instrument);
        };
        _orleans.SetMeasurementEventCallback<int>((_, value, _, _) => Interlocked.Add(ref _activations, value));
        _orleans.SetMeasurementEventCallback<long>((_, value, _, _) => Interlocked.Add(ref _activations, value));
        _orleans.SetMeasurementEventCallback<double>((_, value, _, _) => _lag.Record(Math.Max(0, value)));
        _orleans.Start();
        meter.CreateObservableGauge("grain_activations", ReadActivations, description: "Number of grain activations in memory");
        meter.CreateObservableGauge("grain_calls_waiting", () => _waiting.Sum(), description: "Number of pending grain calls from this server");
        meter.CreateObservableGauge(
            "grain_mailbox_depth", () => _waiting.Max(), description: "Number of pending calls from this server to the busiest grain");
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        var place = context.TargetId.GetUniformHashCode() % (uint)_waiting.Length;
        Interlocked.Increment(ref _waiting[place]);
        try
        {
            await context.Invoke();
        }
        finally
        {
            Interlocked.Decrement(ref _waiting[place]);
        }
    }

    public void Dispose() => _orleans.Dispose();

    private long ReadActivations()
    {
        // Two exporters may read concurrently.
        lock (_reading)
        {
            Interlocked.Exchange(ref _activations, 0);
            _orleans.RecordObservableInstruments();
            return Interlocked.Read(ref _activations);
        }
    }
}
