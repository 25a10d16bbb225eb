namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>One time series: a single value or the buckets of a histogram.</summary>
internal sealed class MetricSeries(double[]? bounds)
{
    private readonly Lock _lock = new();
    private readonly long[]? _bucketCounts = bounds is null ? null : new long[bounds.Length + 1];
    private double _value;

    /// <summary>Adds to or replaces the current value. For a histogram, also increments the value's bucket.</summary>
    public void RecordValue(double value, bool accumulates)
    {
        lock (_lock)
        {
            if (_bucketCounts is not null) _bucketCounts[FindBucketIndex(value)]++;
            _value = accumulates ? _value + value : value;
        }
    }

    /// <summary>Writes the series' samples in the Prometheus text format.</summary>
    public void WriteSamples(StringBuilder text, string name, string labels)
    {
        lock (_lock)
        {
            if (_bucketCounts is null)
            {
                WriteSampleLine(text, name, labels, _value);
                return;
            }

            long cumulativeCount = 0;
            for (var i = 0; i < _bucketCounts.Length; i++)
            {
                cumulativeCount += _bucketCounts[i];
                var bound = i < bounds!.Length ? bounds[i].ToString(CultureInfo.InvariantCulture) : "+Inf";
                WriteSampleLine(text, name + "_bucket", $"{labels}{(labels.Length > 0 ? "," : "")}le=\"{bound}\"", cumulativeCount);
            }

            WriteSampleLine(text, name + "_sum", labels, _value);
            WriteSampleLine(text, name + "_count", labels, cumulativeCount);
        }
    }

    private int FindBucketIndex(double value)
    {
        var index = Array.BinarySearch(bounds!, value);
        return index >= 0 ? index : ~index;
    }

    private static void WriteSampleLine(StringBuilder text, string name, string labels, double value)
    {
        text.Append(name);
        if (labels.Length > 0) text.Append('{').Append(labels).Append('}');
        text.Append(CultureInfo.InvariantCulture, $" {value}\n");
    }
}
