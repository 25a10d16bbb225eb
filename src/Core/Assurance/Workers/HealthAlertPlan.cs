namespace Cavra.Actors.Assurance;

/// <summary>Specifies which providers receive an alert about the retry worker's health and which are suppressed.</summary>
/// <param name="SelectedProviders">The providers that are notified. Each must acknowledge the alert.</param>
/// <param name="SuppressedProviders">The providers that were already notified of the same state within the suppression window.</param>
public sealed record HealthAlertPlan(
    string SchemaVersion,
    string Product,
    string PlanId,
    string HealthId,
    DateTimeOffset GeneratedAt,
    string GeneratedBy,
    DateTimeOffset SourceHealthGeneratedAt,
    string AlertLevel,
    HealthSummary Summary,
    string RequestedProvider,
    ImmutableArray<string> EligibleProviders,
    ImmutableArray<string> SelectedProviders,
    ImmutableArray<ToldProvider> SuppressedProviders,
    int SuppressionWindowMinutes,
    bool Force,
    ImmutableArray<string> AcknowledgementRequiredProviders,
    ImmutableArray<string> Controls);

/// <summary>Summary counts of the retry worker's health.</summary>
public sealed record HealthSummary(int RunCount, int RetryableCount, int MissedRunCount, int FailedJobCount, int AlertCount);

/// <summary>A provider that has already received an alert.</summary>
public sealed record ToldProvider(string Provider, DateTimeOffset LastDeliveryAt);

/// <summary>
/// Selects the providers to alert about the retry worker's health (<c>POST .../worker-health-alerts/deliver</c>). All methods are pure.
/// </summary>
public static class HealthAlertPlanner
{
    /// <summary>Builds an alert plan that suppresses recently notified providers.</summary>
    /// <param name="eligible">The requested providers that are configured.</param>
    /// <param name="alreadyNotified">
    /// The providers that already received an alert about this health state, with the time of the last delivery.
    /// </param>
    public static HealthAlertPlan BuildAlertPlan(
        WorkerHealth health,
        DeliverHealthAlert command,
        ImmutableArray<string> eligible,
        IEnumerable<ToldProvider> alreadyNotified,
        DateTimeOffset now
    )
    {
        var since = now.AddMinutes(-command.SuppressionMinutes);
        ImmutableArray<ToldProvider> suppressed = command.Force
            ? []
            : [.. alreadyNotified.Where(t => t.LastDeliveryAt >= since && eligible.Contains(t.Provider))];
        ImmutableArray<string> selected = health.AlertLevel == "healthy" ? [] : [.. eligible.Where(p => suppressed.All(s => s.Provider != p))];
        return new(
            AssuranceNames.GetSchemaVersion(AssuranceNames.HealthAlertPlan),
            AssuranceNames.Product,
            command.PlanId,
            health.HealthId,
            now,
            command.Request.GeneratedBy,
            health.GeneratedAt,
            health.AlertLevel,
            new(health.RunCount, health.RetryableCount, health.MissedRunCount, health.FailedJobCount, health.Alerts.Length),
            command.Order.Providers.IsEmpty ? "all" : string.Join(',', command.Order.Providers),
            eligible,
            selected,
            suppressed,
            command.SuppressionMinutes,
            command.Force,
            selected,
            ["who-knows-is-not-told-again-within-the-window", "acknowledgements-record-review-only", "holds-no-connector-secrets"]
        );
    }
}
