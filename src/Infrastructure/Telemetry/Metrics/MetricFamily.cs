using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>All Prometheus series that share a metric name.</summary>
internal sealed class MetricFamily
{
    /// <summary>
    /// The maximum number of distinct values per label in one process. Further values are recorded as <c>other</c>. This bounds
    /// cardinality, so that many workers or externally chosen IDs cannot exhaust the memory of Cavra or Prometheus.
    /// </summary>
    public const int MostValues = 200;

    private const int LongestLabels = 512;
    private static readonly double[] Seconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly ConcurrentDictionary<string, MetricSeries> _series = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, bool>> _values = new(StringComparer.Ordinal);
    private readonly string _help;
    private readonly string _kind;
    private readonly bool _adds;
    private readonly bool _observed;
    private readonly double[]? _bounds;

    private MetricFamily(string name, string help, string kind, bool adds, bool observed, double[]? bounds) =>
        (Name, _help, _kind, _adds, _observed, _bounds) = (name, help, kind, adds, observed, bounds);

    /// <summary>The metric name as exposed to Prometheus.</summary>
    public string Name { get; }

    /// <summary>Creates the family for an instrument. Returns null if Prometheus has no equivalent metric type.</summary>
    public static MetricFamily? Of(Instrument instrument)
    {
        var kind = instrument.GetType() is { IsGenericType: true } type ? type.GetGenericTypeDefinition() : null;
        var name = PrometheusText.Name(instrument.Name);
        var help = instrument.Description ?? instrument.Name;
        if (kind == typeof(Counter<>))
            return new(Total(name), help, "counter", adds: true, observed: false, null);
        if (kind == typeof(ObservableCounter<>))
            return new(Total(name), help, "counter", adds: false, observed: true, null);
        if (kind == typeof(UpDownCounter<>))
            return new(name, help, "gauge", adds: true, observed: false, null);
        if (kind == typeof(Gauge<>))
            return new(name, help, "gauge", adds: false, observed: false, null);
        if (kind == typeof(ObservableGauge<>) || kind == typeof(ObservableUpDownCounter<>))
            return new(name, help, "gauge", adds: false, observed: true, null);
        return kind == typeof(Histogram<>) ? new(name, help, "histogram", adds: true, observed: false, Bounds(instrument)) : null;
    }

    /// <summary>
    /// Records a measurement. For a histogram, NaN creates the series without recording a value; for a counter, use 0. Prometheus treats
    /// the first sample as the baseline, so <c>rate()</c> misses the first event of a series that was not created in advance.
    /// </summary>
    public void Take(double value, ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        Span<char> buffer = stackalloc char[LongestLabels];
        var text = PrometheusText.Labels(buffer, labels);
        if (!_series.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var series)) series = Begin(labels);
        if (_bounds is null || !double.IsNaN(value)) series.Take(value, _adds);
    }

    /// <summary>Clears the series of an observable instrument. Each scrape recreates them.</summary>
    public void Forget()
    {
        if (_observed) _series.Clear();
    }

    /// <summary>Writes the HELP and TYPE lines and all series in the Prometheus text format.</summary>
    public void Write(StringBuilder text)
    {
        text.Append(CultureInfo.InvariantCulture, $"# HELP {Name} {PrometheusText.Help(_help)}\n# TYPE {Name} {_kind}\n");
        foreach (var (labels, series) in _series.ToArray().OrderBy(s => s.Key, StringComparer.Ordinal)) series.Write(text, Name, labels);
    }

    private MetricSeries Begin(ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var bounded = new KeyValuePair<string, object?>[labels.Length];
        for (var at = 0; at < labels.Length; at++)
        {
            var value = PrometheusText.Value(labels[at].Value);
            var known = _values.GetOrAdd(labels[at].Key, static _ => new(StringComparer.Ordinal));
            if (!known.ContainsKey(value))
            {
                if (known.Count < MostValues) known[value] = true;
                else value = "other";
            }

            bounded[at] = new(labels[at].Key, value);
        }

        Span<char> buffer = stackalloc char[LongestLabels];
        return _series.GetOrAdd(PrometheusText.Labels(buffer, bounded).ToString(), static (_, bounds) => new MetricSeries(bounds), _bounds);
    }

    private static string Total(string name) => name.EndsWith("_total", StringComparison.Ordinal) ? name : name + "_total";

    private static double[] Bounds(Instrument instrument) => instrument switch
    {
        Histogram<double> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds],
        Histogram<long> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(b => (double)b)],
        Histogram<int> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(b => (double)b)],
        _ => Seconds,
    };
}
