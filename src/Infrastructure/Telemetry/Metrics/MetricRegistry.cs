using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>
/// Keeps what the instruments of one host measure and writes it as Prometheus text. Everybody else sees only <see cref="Meter"/>, so that any other
/// listener (<c>dotnet-counters</c>, OTLP) hears the same. Labels are bounded (<see cref="MetricFamily.MostValues"/>), so the book is too.
/// </summary>
public sealed class MetricRegistry : IDisposable
{
    /// <summary>The product's meter.</summary>
    public const string MeterName = "Cavra.Actors";

    // Orleans measures its own mailboxes, reminders and memberships; its names are written the Prometheus way.
    private const string OrleansMeter = "Microsoft.Orleans";

    private readonly ConcurrentDictionary<string, MetricFamily> _families = new(StringComparer.Ordinal);
    private readonly MeterListener _listener = new();
    private readonly Lock _reading = new();
    private readonly Counter<long> _unread;

    /// <summary>Begins to listen.</summary>
    public MetricRegistry()
    {
        Meter = new Meter(new MeterOptions(MeterName) { Scope = this });
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (!ReferenceEquals(instrument.Meter.Scope, this) && instrument.Meter.Name != OrleansMeter) return;
            if (MetricFamily.Of(instrument) is { } family) listener.EnableMeasurementEvents(instrument, _families.GetOrAdd(family.Name, family));
        };
        _listener.SetMeasurementEventCallback<int>(static (_, value, labels, family) => ((MetricFamily)family!).Take(value, labels));
        _listener.SetMeasurementEventCallback<long>(static (_, value, labels, family) => ((MetricFamily)family!).Take(value, labels));
        _listener.SetMeasurementEventCallback<double>(static (_, value, labels, family) => ((MetricFamily)family!).Take(value, labels));
        _listener.Start();
        _unread = Meter.CreateCounter<long>("metrics_unread_total", description: "Number of times a gauge failed to report its value");
        _unread.Add(0);
    }

    /// <summary>Where this host's instruments are made.</summary>
    public Meter Meter { get; }

    /// <summary>All of it in Prometheus' text format, version 0.0.4, in the order of names.</summary>
    public byte[] Render()
    {
        var text = new StringBuilder(16 * 1024);
        lock (_reading)
        {
            foreach (var (_, family) in _families) family.Forget();
            Observe();
            // Its own ToArray, under its locks: sorting the dictionary itself fails when a family begins meanwhile.
            foreach (var (_, family) in _families.ToArray().OrderBy(f => f.Key, StringComparer.Ordinal)) family.Write(text);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    // One gauge that cannot say its value (Orleans' own do that while a silo starts or stops) does not hide all others.
    private void Observe()
    {
        try
        {
            _listener.RecordObservableInstruments();
        }
        catch (AggregateException e)
        {
            _unread.Add(e.InnerExceptions.Count);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listener.Dispose();
        Meter.Dispose();
    }
}
