using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>
/// Publishes gauges computed from the database. The values are refreshed every ten seconds instead of on each scrape, so that scrapes
/// cannot overload the database.
/// </summary>
/// <remarks>
/// While the database is unreachable, the gauges are omitted, because stale values would look healthy. The <c>database_reachable</c> gauge
/// is the only sign of an outage when there are no writes. Each change in reachability is logged.
/// </remarks>
internal sealed partial class DatabaseGaugeCollector : PeriodicService
{
    private static readonly (string Name, string Help)[] GaugeDefinitions =
    [
        ("sessions_live", "Active runs, by state"),
        ("workers_registered", "Registered workers, by state"),
        ("approvals_open", "Pending approvals"),
        ("approval_oldest_seconds", "Age of the oldest pending approval"),
        ("notification_outbox_depth", "Pending notifications, by connector"),
        ("notification_outbox_age_seconds", "Age of the oldest pending notification"),
        ("notification_dead_letters", "Notifications that failed permanently, by connector"),
        ("credential_leases_open", "Active credential leases"),
        ("credential_lease_gaps",
            "Credential leases that need attention: active leases that could not be revoked or renewed, and leases that expired in the last day but were not confirmed as revoked"),
        ("reminder_overdue_seconds", "Age of the oldest overdue timer (such as a timeout) across all active runs"),
    ];

    private readonly IInstallationCountReader _counts;
    private readonly ILogger _logger;
    private ImmutableArray<InstallationCount> _latestCounts = [];
    private bool? _isDatabaseReachable;

    public DatabaseGaugeCollector(IInstallationCountReader counts, Meter meter, TimeProvider time, ILogger<DatabaseGaugeCollector> logger)
        : base(TimeSpan.FromSeconds(10), time)
    {
        (_counts, _logger) = (counts, logger);
        foreach (var (name, help) in GaugeDefinitions) meter.CreateObservableGauge(name, () => ObserveGauge(name), description: help);
        meter.CreateObservableGauge(
            "database_reachable", ObserveReachability, description: "1 if this server's last database read succeeded, otherwise 0");
    }

    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _latestCounts = await _counts.ReadCountsAsync(cancellationToken);
        if (_isDatabaseReachable == false) LogDatabaseRecovered();
        _isDatabaseReachable = true;
    }

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure)
    {
        _latestCounts = [];
        _isDatabaseReachable = false;
        if (isFirstFailure) LogDatabaseUnavailable(error);
    }

    private IEnumerable<Measurement<int>> ObserveReachability() => _isDatabaseReachable is { } isReachable ? [new(isReachable ? 1 : 0)] : [];

    private IEnumerable<Measurement<double>> ObserveGauge(string gaugeName) =>
        _latestCounts
            .Where(c => c.Gauge == gaugeName)
            .Select(c =>
                c.Label.Length == 0
                    ? new Measurement<double>(c.Value)
                    : new Measurement<double>(c.Value, new KeyValuePair<string, object?>(c.Label, c.LabelValue))
            );

    [LoggerMessage(5003, LogLevel.Error, "The database is unavailable; runs are blocked until it recovers")]
    private partial void LogDatabaseUnavailable(Exception error);

    [LoggerMessage(5004, LogLevel.Information, "The database is available again")]
    private partial void LogDatabaseRecovered();
}
