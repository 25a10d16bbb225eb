namespace Cavra.Actors.Bench.Report;

/// <summary>The latencies of one measurement, in milliseconds. Every sample is retained so that percentiles are exact.</summary>
public sealed class LatencySamples
{
    private readonly List<double> _milliseconds = new(1 << 16);
    private readonly Lock _lock = new();
    private bool _sorted;

    public int Count => _milliseconds.Count;

    public void Add(IEnumerable<double> milliseconds)
    {
        lock (_lock)
        {
            _milliseconds.AddRange(milliseconds);
            _sorted = false;
        }
    }

    public void Add(LatencySamples other) => Add(other._milliseconds);

    /// <summary>Returns the nearest-rank percentile, or NaN if there are no samples.</summary>
    public double GetPercentile(double percent)
    {
        lock (_lock)
        {
            if (_milliseconds.Count == 0) return double.NaN;
            if (!_sorted) _milliseconds.Sort();
            _sorted = true;
            return _milliseconds[Math.Clamp((int)Math.Ceiling(percent / 100 * _milliseconds.Count) - 1, 0, _milliseconds.Count - 1)];
        }
    }
}
