namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>One time series: a single value or the buckets of a histogram.</summary>
internal sealed class MetricSeries(double[]? bounds)
{
    private readonly Lock _gate = new();
    private readonly long[]? _counts = bounds is null ? null : new long[bounds.Length + 1];
    private double _value;

    /// <summary>Adds to or replaces the current value. For a histogram, also increments the value's bucket.</summary>
    public void Take(double value, bool adds)
    {
        lock (_gate)
        {
            if (_counts is not null) _counts[Bucket(value)]++;
            _value = adds ? _value + value : value;
        }
    }

    /// <summary>Writes the series' samples in the Prometheus text format.</summary>
    public void Write(StringBuilder text, string name, string labels)
    {
        lock (_gate)
        {
            if (_counts is null)
            {
                Line(text, name, labels, _value);
                return;
            }

            long below = 0;
            for (var at = 0; at < _counts.Length; at++)
            {
                below += _counts[at];
                var bound = at < bounds!.Length ? bounds[at].ToString(CultureInfo.InvariantCulture) : "+Inf";
                Line(text, name + "_bucket", $"{labels}{(labels.Length > 0 ? "," : "")}le=\"{bound}\"", below);
            }

            Line(text, name + "_sum", labels, _value);
            Line(text, name + "_count", labels, below);
        }
    }

    private int Bucket(double value)
    {
        var at = Array.BinarySearch(bounds!, value);
        return at >= 0 ? at : ~at;
    }

    private static void Line(StringBuilder text, string name, string labels, double value)
    {
        text.Append(name);
        if (labels.Length > 0) text.Append('{').Append(labels).Append('}');
        text.Append(CultureInfo.InvariantCulture, $" {value}\n");
    }
}
