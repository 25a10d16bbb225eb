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
    public const int MaxValuesPerLabel = 200;

    private const int MaxLabelSetLength = 512;
    private static readonly double[] DefaultBucketBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly ConcurrentDictionary<string, MetricSeries> _series = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, bool>> _labelValues = new(StringComparer.Ordinal);
    private readonly string _help;
    private readonly string _kind;
    private readonly bool _accumulates;
    private readonly bool _isObservable;
    private readonly double[]? _bucketBounds;

    private MetricFamily(string name, string help, string kind, bool accumulates, bool isObservable, double[]? bounds) =>
        (Name, _help, _kind, _accumulates, _isObservable, _bucketBounds) = (name, help, kind, accumulates, isObservable, bounds);

    /// <summary>The metric name as exposed to Prometheus.</summary>
    public string Name { get; }

    /// <summary>Creates the family for an instrument. Returns null if Prometheus has no equivalent metric type.</summary>
    public static MetricFamily? FromInstrument(Instrument instrument)
    {
        var kind = instrument.GetType() is { IsGenericType: true } type ? type.GetGenericTypeDefinition() : null;
        var name = PrometheusTextFormatter.SanitizeMetricName(instrument.Name);
        var help = instrument.Description ?? instrument.Name;
        if (kind == typeof(Counter<>))
            return new(EnsureTotalSuffix(name), help, "counter", accumulates: true, isObservable: false, null);
        if (kind == typeof(ObservableCounter<>))
            return new(EnsureTotalSuffix(name), help, "counter", accumulates: false, isObservable: true, null);
        if (kind == typeof(UpDownCounter<>))
            return new(name, help, "gauge", accumulates: true, isObservable: false, null);
        if (kind == typeof(Gauge<>))
            return new(name, help, "gauge", accumulates: false, isObservable: false, null);
        if (kind == typeof(ObservableGauge<>) || kind == typeof(ObservableUpDownCounter<>))
            return new(name, help, "gauge", accumulates: false, isObservable: true, null);
        return kind == typeof(Histogram<>) ? new(name, help, "histogram", accumulates: true, isObservable: false, GetBucketBounds(instrument)) : null;
    }

    /// <summary>
    /// Records a measurement. For a histogram, NaN creates the series without recording a value; for a counter, use 0. Prometheus treats
    /// the first sample as the baseline, so <c>rate()</c> misses the first event of a series that was not created in advance.
    /// </summary>
    public void RecordMeasurement(double value, ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        Span<char> buffer = stackalloc char[MaxLabelSetLength];
        var text = PrometheusTextFormatter.FormatLabels(buffer, labels);
        if (!_series.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var series)) series = GetOrCreateSeries(labels);
        if (_bucketBounds is null || !double.IsNaN(value)) series.RecordValue(value, _accumulates);
    }

    /// <summary>Clears the series of an observable instrument. Each scrape recreates them.</summary>
    public void ClearObservableSeries()
    {
        if (_isObservable) _series.Clear();
    }

    /// <summary>Writes the HELP and TYPE lines and all series in the Prometheus text format.</summary>
    public void WriteFamily(StringBuilder text)
    {
        text.Append(CultureInfo.InvariantCulture, $"# HELP {Name} {PrometheusTextFormatter.EscapeHelpText(_help)}\n# TYPE {Name} {_kind}\n");
        foreach (var (labels, series) in _series.ToArray().OrderBy(s => s.Key, StringComparer.Ordinal)) series.WriteSamples(text, Name, labels);
    }

    private MetricSeries GetOrCreateSeries(ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var bounded = new KeyValuePair<string, object?>[labels.Length];
        for (var i = 0; i < labels.Length; i++)
        {
            var value = PrometheusTextFormatter.FormatLabelValue(labels[i].Value);
            var knownValues = _labelValues.GetOrAdd(labels[i].Key, static _ => new(StringComparer.Ordinal));
            if (!knownValues.ContainsKey(value))
            {
                if (knownValues.Count < MaxValuesPerLabel) knownValues[value] = true;
                else value = "other";
            }

            bounded[i] = new(labels[i].Key, value);
        }

        Span<char> buffer = stackalloc char[MaxLabelSetLength];
        return _series.GetOrAdd(
            PrometheusTextFormatter.FormatLabels(buffer, bounded).ToString(), static (_, bounds) => new MetricSeries(bounds), _bucketBounds);
    }

    private static string EnsureTotalSuffix(string name) => name.EndsWith("_total", StringComparison.Ordinal) ? name : name + "_total";

    private static double[] GetBucketBounds(Instrument instrument) => instrument switch
    {
        Histogram<double> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds],
        Histogram<long> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(b => (double)b)],
        Histogram<int> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(b => (double)b)],
        _ => DefaultBucketBounds,
    };
}
