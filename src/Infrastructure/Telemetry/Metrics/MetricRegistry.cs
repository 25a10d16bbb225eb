using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>
/// Aggregates one process's measurements and renders them as Prometheus text. Other code uses only <see cref="Meter"/>, so other listeners
/// (<c>dotnet-counters</c>, OTLP) receive the same measurements. Memory use is bounded by <see cref="MetricFamily.MaxValuesPerLabel"/>.
/// </summary>
public sealed class MetricRegistry : IDisposable
{
    /// <summary>The name of Cavra's meter.</summary>
    public const string MeterName = "Cavra.Actors";

    // Orleans' own metrics (mailboxes, reminders, membership) are exported too, with their names converted to Prometheus style.
    private const string OrleansMeterName = "Microsoft.Orleans";

    private readonly ConcurrentDictionary<string, MetricFamily> _families = new(StringComparer.Ordinal);
    private readonly MeterListener _listener = new();
    private readonly Lock _renderLock = new();
    private readonly Counter<long> _observationFailures;

    /// <summary>Creates the meter and starts listening to its instruments.</summary>
    public MetricRegistry()
    {
        Meter = new Meter(new MeterOptions(MeterName) { Scope = this });
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (!ReferenceEquals(instrument.Meter.Scope, this) && instrument.Meter.Name != OrleansMeterName) return;
            if (MetricFamily.FromInstrument(instrument) is { } family)
                listener.EnableMeasurementEvents(instrument, _families.GetOrAdd(family.Name, family));
        };
        _listener.SetMeasurementEventCallback<int>(static (_, value, labels, family) => ((MetricFamily)family!).RecordMeasurement(value, labels));
        _listener.SetMeasurementEventCallback<long>(static (_, value, labels, family) => ((MetricFamily)family!).RecordMeasurement(value, labels));
        _listener.SetMeasurementEventCallback<double>(static (_, value, labels, family) => ((MetricFamily)family!).RecordMeasurement(value, labels));
        _listener.Start();
        _observationFailures = Meter.CreateCounter<long>("metrics_unread_total", description: "Number of times a gauge failed to report its value");
        _observationFailures.Add(0);
    }

    /// <summary>The meter on which this process creates its instruments.</summary>
    public Meter Meter { get; }

    /// <summary>Renders all metrics in the Prometheus text format, version 0.0.4, sorted by name.</summary>
    public byte[] RenderPrometheusText()
    {
        var text = new StringBuilder(16 * 1024);
        lock (_renderLock)
        {
            foreach (var (_, family) in _families) family.ClearObservableSeries();
            CollectObservableInstruments();
            // Use the dictionary's own `ToArray`, which takes an atomic snapshot. Sorting the dictionary directly can throw if a family is
            // added concurrently.
            foreach (var (_, family) in _families.ToArray().OrderBy(f => f.Key, StringComparer.Ordinal)) family.WriteFamily(text);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    // A gauge that throws, as Orleans' gauges do while a silo starts or stops, must not hide the other metrics.
    private void CollectObservableInstruments()
    {
        try
        {
            _listener.RecordObservableInstruments();
        }
        catch (AggregateException e)
        {
            _observationFailures.Add(e.InnerExceptions.Count);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listener.Dispose();
        Meter.Dispose();
    }
}
