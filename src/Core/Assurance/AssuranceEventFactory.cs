using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>An event to send to notification providers.</summary>
/// <param name="EventId">The ID of the event's subject: a schedule, an audit delivery or a health state.</param>
/// <param name="NotificationId">The ID of this notification. It is the same for every attempt, so receivers can discard duplicates.</param>
public sealed record AssuranceEvent(string EventType, string EventId, string NotificationId, JsonObject Body);

/// <summary>Creates the events that are sent to notification providers. The events never contain user comments, commands or secrets.</summary>
public static class AssuranceEventFactory
{
    /// <summary>Creates the event that announces a due drill.</summary>
    public static AssuranceEvent ForDrillNotification(DrillSchedule schedule, NotificationPlan plan) =>
        CreateEvent(
            "cavra.go_backend.rollback_drill.notification",
            schedule.ScheduleId,
            plan.PlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            $"{schedule.Title}: {plan.Status.Replace('_', ' ')}",
            plan.AlertLevel,
            new()
            {
                ["schedule_id"] = schedule.ScheduleId,
                ["plan_id"] = plan.PlanId,
                ["status"] = plan.Status,
                ["environment"] = schedule.Environment,
                ["owner"] = schedule.Owner,
                ["summary"] = new JsonObject
                {
                    ["cadence"] = schedule.Cadence,
                    ["next_drill_at"] = ToTimestampNode(plan.NextDrillAt),
                    ["last_drill_at"] = ToTimestampNode(schedule.LastDrillAt),
                },
                ["acknowledgement_required_providers"] = ToJsonArray(plan.AcknowledgementRequiredProviders),
            }
        );

    /// <summary>Creates the event that delivers an audit package.</summary>
    public static AssuranceEvent ForAuditDelivery(AuditPackage package, AuditDeliveryPlan plan) => CreateEvent(
        "cavra.go_backend.rollback_drill.acknowledgement_audit_delivery", plan.DeliveryId, plan.DeliveryId, plan.GeneratedAt, plan.GeneratedBy,
        $"Rollback drill acknowledgement audit: {package.OutstandingCount} of {package.RouteCount} notification routes have not been "
            + "acknowledged", package.AlertLevel, new()
            {
                ["audit_id"] = package.AuditId,
                ["delivery_id"] = plan.DeliveryId,
                ["cadence"] = plan.Cadence,
                ["schedule_ref"] = plan.ScheduleRef,
                ["blocked_count"] = package.OutstandingCount,
                ["summary"] = new JsonObject
                {
                    ["route_count"] = package.RouteCount,
                    ["acknowledged_count"] = package.AcknowledgedCount,
                    ["resolved_count"] = package.ResolvedCount,
                    ["escalated_count"] = package.EscalatedCount,
                    ["dismissed_count"] = package.DismissedCount,
                    ["outstanding_count"] = package.OutstandingCount,
                },
                ["routes"] = new JsonArray([.. package.Routes.Select(AssuranceJsonSerializer.SerializeToNode)]),
            });

    /// <summary>Creates the event that reports an unhealthy retry worker.</summary>
    /// <param name="maxAlerts">The maximum number of alerts to list. The remaining alerts are only counted.</param>
    public static AssuranceEvent ForHealthAlert(WorkerHealth health, HealthAlertPlan plan, int maxAlerts) => CreateEvent(
        "cavra.go_backend.rollback_drill.acknowledgement_audit_worker_health_alert", health.HealthId, plan.PlanId, plan.GeneratedAt, plan.GeneratedBy,
        $"Rollback drill audit worker health is {health.AlertLevel}", health.AlertLevel, new()
        {
            ["health_id"] = health.HealthId,
            ["plan_id"] = plan.PlanId,
            ["max_severity"] = health.AlertLevel,
            ["blocked_count"] = health.MissedRunCount + health.FailedJobCount,
            ["approval_required_count"] = health.RetryableCount,
            ["decision_count"] = health.Alerts.Length,
            ["summary"] = AssuranceJsonSerializer.SerializeToNode(plan.Summary),
            ["alerts"] = new JsonArray([.. health.Alerts.Take(maxAlerts).Select(AssuranceJsonSerializer.SerializeToNode)]),
            ["omitted_alert_count"] = Math.Max(0, health.Alerts.Length - maxAlerts),
            ["recommendations"] = ToJsonArray(health.Recommendations),
        });

    private static AssuranceEvent CreateEvent(
        string type,
        string id,
        string notificationId,
        DateTimeOffset generatedAt,
        string generatedBy,
        string title,
        string alertLevel,
        JsonObject extraFields
    )
    {
        var body = new JsonObject
        {
            ["event_type"] = type,
            ["product"] = AssuranceNames.Product,
            ["session_id"] = id,
            ["generated_at"] = ToTimestampNode(generatedAt),
            ["generated_by"] = generatedBy,
            ["title"] = title,
            ["alert_level"] = alertLevel,
        };
        foreach (var (name, value) in extraFields.ToArray())
        {
            extraFields.Remove(name);
            body[name] = value;
        }

        body["controls"] = ToJsonArray(["holds-no-connector-secrets", "acknowledgements-record-review-only"]);
        return new(type, id, notificationId, body);
    }

    private static JsonNode? ToTimestampNode(DateTimeOffset? time) => time is { } value ? AssuranceJsonSerializer.SerializeToNode(value) : null;

    private static JsonArray ToJsonArray(ImmutableArray<string> values) => new([.. values.Select(t => (JsonNode)JsonValue.Create(t))]);
}
