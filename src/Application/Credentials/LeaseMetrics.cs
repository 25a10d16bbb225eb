using System.Diagnostics.Metrics;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Measures how long workers wait for credentials.</summary>
public sealed class LeaseMetrics(Meter meter)
{
    private readonly Histogram<double> _fetches = meter.CreateHistogram(
        "credential_fetch_duration_seconds",
        "s",
        "Time to fetch a credential, by Vault cluster ('local' is the built-in store)",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.5, 1, 5] });

    /// <summary>Records the time taken to fetch a credential from a Vault cluster or from the built-in store (<c>local</c>).</summary>
    public void RecordFetchDuration(string cluster, TimeSpan duration) =>
        _fetches.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("vault_cluster", cluster));
}
