using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>Builds the JSON for evidence lists and dashboards. Stored rows are embedded unchanged.</summary>
public static class AssuranceDashboardBuilder
{
    /// <summary>The number of recent rows shown on a dashboard.</summary>
    public const int MaxLatestRows = 10;

    private const int MaxOutstandingItems = 20;

    /// <summary>Builds a list response from one page of rows.</summary>
    /// <param name="kind">The list kind, as it appears in the schema version.</param>
    public static JsonObject BuildListResponse(string kind, EvidencePage page, int limit, int offset) => new()
    {
        ["schema_version"] = AssuranceNames.GetSchemaVersion(kind),
        ["product"] = AssuranceNames.Product,
        ["items"] = ParseRows(page.Rows),
        ["total"] = page.Total,
        ["limit"] = limit,
        ["offset"] = offset,
    };

    /// <summary>
    /// Builds the overall notification dashboard. Its level is critical while any delivery is failing or any acknowledgement is
    /// outstanding.
    /// </summary>
    public static JsonObject BuildNotificationDashboard(
        ImmutableArray<EvidenceCount> counts,
        ImmutableArray<OutstandingAcknowledgement> outstanding,
        ImmutableArray<string> latest,
        DateTimeOffset now
    )
    {
        int CountRows(string metadataKind) => counts.Where(c => c.Kind == metadataKind).Sum(c => c.Count);
        int CountDeliveries(string source, bool failedOnly = false) =>
            counts.Where(c => c.Source == source && (c.Failed || !failedOnly)).Sum(c => c.Count);
        var failedCount = counts.Where(c => c.Failed).Sum(c => c.Count);
        var failedAudits = CountDeliveries(AssuranceNames.AuditSource, failedOnly: true);
        var dashboard = CreateDashboardHeader("notification-dashboard", failedCount > 0 || !outstanding.IsEmpty ? "critical" : "healthy", now);
        dashboard["plan_count"] = CountRows(AssuranceNames.GetMetadataKind(AssuranceNames.NotificationPlan));
        dashboard["delivery_count"] = CountRows(AssuranceNames.DeliveryMetadataKind);
        dashboard["notification_delivery_count"] = CountDeliveries(AssuranceNames.NotificationSource);
        dashboard["failed_delivery_count"] = failedCount;
        dashboard["acknowledgement_count"] = CountRows(AssuranceNames.GetMetadataKind(AssuranceNames.NotificationAck));
        foreach (var kind in AssuranceNames.DocumentKinds.Select(AssuranceNames.GetMetadataKind).Append(AssuranceNames.DeliveryMetadataKind))
            dashboard[AssuranceNames.GetCountFieldName(kind)] = CountRows(kind);
        dashboard["acknowledgement_audit_delivery_count"] = CountDeliveries(AssuranceNames.AuditSource);
        dashboard["failed_acknowledgement_audit_delivery_count"] = failedAudits;
        dashboard["acknowledgement_audit_delivery_health"] = failedAudits > 0 ? "critical" : "healthy";
        AddOutstandingAcknowledgements(dashboard, outstanding, "schedule_id");
        dashboard["latest"] = ParseRows(latest);
        return dashboard;
    }

    /// <summary>
    /// Builds the health alert dashboard. Its level is critical if a delivery failed or an acknowledgement is outstanding, and warning if
    /// the newest plan suppressed a provider.
    /// </summary>
    /// <param name="suppressedCount">The number of providers that the newest plan suppressed.</param>
    public static JsonObject BuildHealthAlertDashboard(
        ImmutableArray<EvidenceCount> counts,
        int suppressedCount,
        ImmutableArray<OutstandingAcknowledgement> outstanding,
        ImmutableArray<string> latest,
        DateTimeOffset now
    )
    {
        var deliveries = counts.Where(c => c.Source == AssuranceNames.HealthAlertSource).ToArray();
        var failedCount = deliveries.Where(c => c.Failed).Sum(c => c.Count);
        var dashboard = CreateDashboardHeader(
            "acknowledgement-audit-delivery-worker-health-alert-dashboard",
            failedCount > 0 || !outstanding.IsEmpty ? "critical"
                : suppressedCount > 0 ? "warning"
                : "healthy",
            now
        );
        dashboard["plan_count"] = counts.Where(c => c.Kind == AssuranceNames.GetMetadataKind(AssuranceNames.HealthAlertPlan)).Sum(c => c.Count);
        dashboard["delivery_count"] = deliveries.Sum(c => c.Count);
        dashboard["failed_delivery_count"] = failedCount;
        dashboard["acknowledgement_count"] = counts.Where(c => c.Kind == AssuranceNames.GetMetadataKind(AssuranceNames.HealthAlertAck))
            .Sum(c => c.Count);
        dashboard["suppressed_provider_count"] = suppressedCount;
        AddOutstandingAcknowledgements(dashboard, outstanding, "health_id");
        dashboard["latest"] = ParseRows(latest);
        return dashboard;
    }

    /// <summary>
    /// Builds the retry worker dashboard. The retryable count is the number of retryable deliveries that the last run found, minus those it
    /// delivered successfully.
    /// </summary>
    /// <param name="runs">The newest run and the total number of runs.</param>
    /// <param name="latest">The rows to show.</param>
    public static JsonObject BuildRetryWorkerDashboard(EvidencePage runs, int dryRunCount, ImmutableArray<string> latest, DateTimeOffset now)
    {
        var lastRun = runs.Rows.IsEmpty ? null : JsonNode.Parse(runs.Rows[0]);
        var deliveredCount = lastRun?["retry_results"]?.AsArray().Count(r => r!["delivery"]?["success"]?.GetValue<bool>() == true) ?? 0;
        var retryable = (lastRun?["retryable_count"]?.GetValue<int>() ?? 0) - deliveredCount;
        var dashboard = CreateDashboardHeader("acknowledgement-audit-delivery-worker-dashboard", retryable > 0 ? "critical" : "healthy", now);
        dashboard["run_count"] = runs.Total;
        dashboard[AssuranceNames.GetCountFieldName(AssuranceNames.GetMetadataKind(AssuranceNames.WorkerRun))] = runs.Total;
        dashboard["dry_run_count"] = dryRunCount;
        dashboard["executed_count"] = runs.Total - dryRunCount;
        dashboard["retryable_count"] = retryable;
        dashboard["selected_retry_count"] = lastRun?["selected_retry_count"]?.GetValue<int>() ?? 0;
        dashboard["latest"] = ParseRows(latest);
        return dashboard;
    }

    private static JsonObject CreateDashboardHeader(string kind, string alertLevel, DateTimeOffset now) => new()
    {
        ["schema_version"] = AssuranceNames.GetSchemaVersion(kind),
        ["product"] = AssuranceNames.Product,
        ["generated_at"] = AssuranceJsonSerializer.SerializeToNode(now),
        ["alert_level"] = alertLevel,
    };

    private static void AddOutstandingAcknowledgements(
        JsonObject dashboard, ImmutableArray<OutstandingAcknowledgement> outstanding, string idFieldName)
    {
        dashboard["outstanding_acknowledgement_count"] = outstanding.Length;
        dashboard["outstanding_acknowledgements"] = new JsonArray([
            .. outstanding
                .Take(MaxOutstandingItems)
                .Select(o => new JsonObject
                {
                    [idFieldName] = o.SubjectId,
                    ["provider"] = o.Provider,
                    ["plan_id"] = o.PlanId,
                }),
        ]);
    }

    private static JsonArray ParseRows(ImmutableArray<string> rows) => new([.. rows.Select(r => JsonNode.Parse(r))]);
}
