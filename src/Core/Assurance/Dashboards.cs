using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>Builds the JSON for evidence lists and dashboards. Stored rows are embedded unchanged.</summary>
public static class Dashboards
{
    /// <summary>The number of recent rows shown on a dashboard.</summary>
    public const int MostLatest = 10;

    private const int MostOutstanding = 20;

    /// <summary>Builds a list response from one page of rows.</summary>
    /// <param name="kind">The list kind, as it appears in the schema version.</param>
    public static JsonObject List(string kind, EvidencePage page, int limit, int offset) => new()
    {
        ["schema_version"] = AssuranceNames.Schema(kind),
        ["product"] = AssuranceNames.Product,
        ["items"] = Rows(page.Rows),
        ["total"] = page.Total,
        ["limit"] = limit,
        ["offset"] = offset,
    };

    /// <summary>
    /// Builds the overall notification dashboard. Its level is critical while any delivery is failing or any acknowledgement is
    /// outstanding.
    /// </summary>
    public static JsonObject Notifications(
        ImmutableArray<EvidenceCount> counts,
        ImmutableArray<OutstandingAcknowledgement> outstanding,
        ImmutableArray<string> latest,
        DateTimeOffset now
    )
    {
        int Of(string metadataKind) => counts.Where(c => c.Kind == metadataKind).Sum(c => c.Count);
        int Deliveries(string source, bool failed = false) => counts.Where(c => c.Source == source && (c.Failed || !failed)).Sum(c => c.Count);
        var failed = counts.Where(c => c.Failed).Sum(c => c.Count);
        var failedAudits = Deliveries(AssuranceNames.FromAudit, failed: true);
        var dashboard = Head("notification-dashboard", failed > 0 || !outstanding.IsEmpty ? "critical" : "healthy", now);
        dashboard["plan_count"] = Of(AssuranceNames.Metadata(AssuranceNames.NotificationPlan));
        dashboard["delivery_count"] = Of(AssuranceNames.Delivery);
        dashboard["notification_delivery_count"] = Deliveries(AssuranceNames.FromNotification);
        dashboard["failed_delivery_count"] = failed;
        dashboard["acknowledgement_count"] = Of(AssuranceNames.Metadata(AssuranceNames.NotificationAck));
        foreach (var kind in AssuranceNames.Kinds.Select(AssuranceNames.Metadata).Append(AssuranceNames.Delivery))
            dashboard[AssuranceNames.CountField(kind)] = Of(kind);
        dashboard["acknowledgement_audit_delivery_count"] = Deliveries(AssuranceNames.FromAudit);
        dashboard["failed_acknowledgement_audit_delivery_count"] = failedAudits;
        dashboard["acknowledgement_audit_delivery_health"] = failedAudits > 0 ? "critical" : "healthy";
        Outstanding(dashboard, outstanding, "schedule_id");
        dashboard["latest"] = Rows(latest);
        return dashboard;
    }

    /// <summary>
    /// Builds the health alert dashboard. Its level is critical if a delivery failed or an acknowledgement is outstanding, and warning if
    /// the newest plan suppressed a provider.
    /// </summary>
    /// <param name="suppressed">The number of providers that the newest plan suppressed.</param>
    public static JsonObject HealthAlerts(
        ImmutableArray<EvidenceCount> counts,
        int suppressed,
        ImmutableArray<OutstandingAcknowledgement> outstanding,
        ImmutableArray<string> latest,
        DateTimeOffset now
    )
    {
        var deliveries = counts.Where(c => c.Source == AssuranceNames.FromHealthAlert).ToArray();
        var failed = deliveries.Where(c => c.Failed).Sum(c => c.Count);
        var dashboard = Head(
            "acknowledgement-audit-delivery-worker-health-alert-dashboard",
            failed > 0 || !outstanding.IsEmpty ? "critical"
                : suppressed > 0 ? "warning"
                : "healthy",
            now
        );
        dashboard["plan_count"] = counts.Where(c => c.Kind == AssuranceNames.Metadata(AssuranceNames.HealthAlertPlan)).Sum(c => c.Count);
        dashboard["delivery_count"] = deliveries.Sum(c => c.Count);
        dashboard["failed_delivery_count"] = failed;
        dashboard["acknowledgement_count"] = counts.Where(c => c.Kind == AssuranceNames.Metadata(AssuranceNames.HealthAlertAck)).Sum(c => c.Count);
        dashboard["suppressed_provider_count"] = suppressed;
        Outstanding(dashboard, outstanding, "health_id");
        dashboard["latest"] = Rows(latest);
        return dashboard;
    }

    /// <summary>
    /// Builds the retry worker dashboard. The retryable count is the number of retryable deliveries that the last run found, minus those it
    /// delivered successfully.
    /// </summary>
    /// <param name="runs">The newest run and the total number of runs.</param>
    /// <param name="latest">The rows to show.</param>
    public static JsonObject Worker(EvidencePage runs, int dryRuns, ImmutableArray<string> latest, DateTimeOffset now)
    {
        var last = runs.Rows.IsEmpty ? null : JsonNode.Parse(runs.Rows[0]);
        var arrived = last?["retry_results"]?.AsArray().Count(r => r!["delivery"]?["success"]?.GetValue<bool>() == true) ?? 0;
        var retryable = (last?["retryable_count"]?.GetValue<int>() ?? 0) - arrived;
        var dashboard = Head("acknowledgement-audit-delivery-worker-dashboard", retryable > 0 ? "critical" : "healthy", now);
        dashboard["run_count"] = runs.Total;
        dashboard[AssuranceNames.CountField(AssuranceNames.Metadata(AssuranceNames.WorkerRun))] = runs.Total;
        dashboard["dry_run_count"] = dryRuns;
        dashboard["executed_count"] = runs.Total - dryRuns;
        dashboard["retryable_count"] = retryable;
        dashboard["selected_retry_count"] = last?["selected_retry_count"]?.GetValue<int>() ?? 0;
        dashboard["latest"] = Rows(latest);
        return dashboard;
    }

    private static JsonObject Head(string kind, string level, DateTimeOffset now) => new()
    {
        ["schema_version"] = AssuranceNames.Schema(kind),
        ["product"] = AssuranceNames.Product,
        ["generated_at"] = AssuranceJson.Node(now),
        ["alert_level"] = level,
    };

    private static void Outstanding(JsonObject dashboard, ImmutableArray<OutstandingAcknowledgement> outstanding, string about)
    {
        dashboard["outstanding_acknowledgement_count"] = outstanding.Length;
        dashboard["outstanding_acknowledgements"] = new JsonArray([
            .. outstanding
                .Take(MostOutstanding)
                .Select(o => new JsonObject
                {
                    [about] = o.About,
                    ["provider"] = o.Provider,
                    ["plan_id"] = o.PlanId,
                }),
        ]);
    }

    private static JsonArray Rows(ImmutableArray<string> rows) => new([.. rows.Select(r => JsonNode.Parse(r))]);
}
