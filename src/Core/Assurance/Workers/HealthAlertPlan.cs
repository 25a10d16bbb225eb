namespace Cavra.Actors.Assurance;

/// <summary>Who is told of the worker's health, and who knows already.</summary>
/// <param name="SelectedProviders">Those who are told; they have to acknowledge.</param>
/// <param name="SuppressedProviders">Those who were told of the same state within the window.</param>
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

/// <summary>Health in numbers.</summary>
public sealed record HealthSummary(int RunCount, int RetryableCount, int MissedRunCount, int FailedJobCount, int AlertCount);

/// <summary>A provider that took an alert.</summary>
public sealed record ToldProvider(string Provider, DateTimeOffset LastDeliveryAt);

/// <summary>Decides who is told of the worker's health (<c>POST .../worker-health-alerts/deliver</c>). Pure.</summary>
public static class HealthAlertRules
{
    /// <summary>Plans an alert.</summary>
    /// <param name="eligible">Configured providers that were asked for.</param>
    /// <param name="told">Who took an alert about this health state, and when last.</param>
    public static HealthAlertPlan Plan(
        WorkerHealth health,
        DeliverHealthAlert command,
        ImmutableArray<string> eligible,
        IEnumerable<ToldProvider> told,
        DateTimeOffset now
    )
    {
        var since = now.AddMinutes(-command.SuppressionMinutes);
        ImmutableArray<ToldProvider> suppressed = command.Force
            ? []
            : [.. told.Where(t => t.LastDeliveryAt >= since && eligible.Contains(t.Provider))];
        ImmutableArray<string> selected = health.AlertLevel == "healthy" ? [] : [.. eligible.Where(p => suppressed.All(s => s.Provider != p))];
        return new(
            AssuranceNames.Schema(AssuranceNames.HealthAlertPlan),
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
