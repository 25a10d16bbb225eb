using System.Diagnostics.Metrics;

namespace Cavra.Actors.Silo;

/// <summary>
/// Publishes grain metrics under Cavra's own names, which the dashboards use. Activation and reminder figures come from the Orleans meter.
/// Orleans does not report pending calls per grain, so this filter counts the server's outgoing calls.
/// </summary>
internal sealed class GrainMetrics : IOutgoingGrainCallFilter, IDisposable
{
    private const string OrleansMeterName = "Microsoft.Orleans";
    private const string ActivationsInstrument = "orleans-catalog-activations";
    private const string TardinessInstrument = "orleans-reminders-tardiness";

    // Pending calls, bucketed by grain ID hash so that memory use does not depend on the number of grains.
    private readonly int[] _pendingCalls = new int[4096];
    private readonly MeterListener _orleansListener = new();
    private readonly Lock _readLock = new();
    private readonly Histogram<double> _reminderLag;
    private long _activations;

    public GrainMetrics(Meter meter)
    {
        _reminderLag = meter.CreateHistogram(
            "reminder_lag_seconds", "s", "Time from when an Orleans reminder is due until it fires",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 0.5, 1, 5, 15, 60, 300, 3600] });
        _orleansListener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == OrleansMeterName && instrument.Name is ActivationsInstrument or TardinessInstrument)
                listener.EnableMeasurementEvents(instrument);
        };
        _orleansListener.SetMeasurementEventCallback<int>((_, value, _, _) => Interlocked.Add(ref _activations, value));
        _orleansListener.SetMeasurementEventCallback<long>((_, value, _, _) => Interlocked.Add(ref _activations, value));
        _orleansListener.SetMeasurementEventCallback<double>((_, value, _, _) => _reminderLag.Record(Math.Max(0, value)));
        _orleansListener.Start();
        meter.CreateObservableGauge("grain_activations", ReadActivations, description: "Number of Orleans grains (actors) in memory");
        meter.CreateObservableGauge("grain_calls_waiting", () => _pendingCalls.Sum(), description: "Pending Orleans calls from this server");
        meter.CreateObservableGauge(
            "grain_mailbox_depth", () => _pendingCalls.Max(), description: "Number of pending calls from this server to the busiest Orleans grain (actor)");
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        var bucket = context.TargetId.GetUniformHashCode() % (uint)_pendingCalls.Length;
        Interlocked.Increment(ref _pendingCalls[bucket]);
        try
        {
            await context.Invoke();
        }
        finally
        {
            Interlocked.Decrement(ref _pendingCalls[bucket]);
        }
    }

    public void Dispose() => _orleansListener.Dispose();

    private long ReadActivations()
    {
        // Two exporters may read concurrently.
        lock (_readLock)
        {
            Interlocked.Exchange(ref _activations, 0);
            _orleansListener.RecordObservableInstruments();
            return Interlocked.Read(ref _activations);
        }
    }
}
