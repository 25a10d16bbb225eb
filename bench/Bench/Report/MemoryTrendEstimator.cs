namespace Cavra.Actors.Bench.Report;

/// <summary>
/// Estimates the rate of memory growth and its margin of error. The memory of a garbage-collected process oscillates by tens of MiB over
/// several samples, so the line is fitted to the means of ten equal time spans instead of the raw samples.
/// </summary>
internal static class MemoryTrendEstimator
{
    private const int SpanCount = 10;

    // Student's t for 95 % and 8 degrees of freedom.
    private const double Quantile = 2.306;

    /// <summary>Returns the least-squares slope and its margin of error in MiB per hour, or null if there are fewer than ten samples.</summary>
    internal static (double Slope, double Error)? EstimateSlope(IReadOnlyList<(double Hours, double Mebibytes)> samples)
    {
        if (samples.Count < SpanCount) return null;
        var means = Enumerable.Range(0, SpanCount)
            .Select(n =>
                samples.Skip(n * samples.Count / SpanCount).Take(((n + 1) * samples.Count / SpanCount) - (n * samples.Count / SpanCount)).ToList())
            .Select(span => (Hours: span.Average(s => s.Hours), Mebibytes: span.Average(s => s.Mebibytes)))
            .ToList();
        var (x, y) = (means.Average(m => m.Hours), means.Average(m => m.Mebibytes));
        var spread = means.Sum(m => (m.Hours - x) * (m.Hours - x));
        var slope = means.Sum(m => (m.Hours - x) * (m.Mebibytes - y)) / spread;
        var squaredResiduals = means.Sum(m => Math.Pow(m.Mebibytes - y - (slope * (m.Hours - x)), 2));
        return (slope, Quantile * Math.Sqrt(squaredResiduals / (SpanCount - 2) / spread));
    }
}
