using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>An event to send to notification providers.</summary>
/// <param name="EventId">The ID of the event's subject: a schedule, an audit delivery or a health state.</param>
/// <param name="NoticeId">The ID of this notification. It is the same for every attempt, so receivers can discard duplicates.</param>
public sealed record AssuranceEvent(string EventType, string EventId, string NoticeId, JsonObject Body);

/// <summary>Creates the events that are sent to notification providers. The events never contain user comments, commands or secrets.</summary>
public static class AssuranceEvents
{
    /// <summary>Creates the event that announces a due drill.</summary>
    public static AssuranceEvent Of(DrillSchedule schedule, NotificationPlan plan) =>
        Event(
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
                    ["next_drill_at"] = Moment(plan.NextDrillAt),
                    ["last_drill_at"] = Moment(schedule.LastDrillAt),
                },
                ["acknowledgement_required_providers"] = List(plan.AcknowledgementRequiredProviders),
            }
        );

    /// <summary>Creates the event that delivers an audit package.</summary>
    public static AssuranceEvent Of(AuditPackage package, AuditDeliveryPlan plan) => Event(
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
            ["routes"] = new JsonArray([.. package.Routes.Select(AssuranceJson.Node)]),
        });

    /// <summary>Creates the event that reports an unhealthy retry worker.</summary>
    /// <param name="maxAlerts">The maximum number of alerts to list. The remaining alerts are only counted.</param>
    public static AssuranceEvent Of(WorkerHealth health, HealthAlertPlan plan, int maxAlerts) => Event(
        "cavra.go_backend.rollback_drill.acknowledgement_audit_worker_health_alert", health.HealthId, plan.PlanId, plan.GeneratedAt, plan.GeneratedBy,
        $"Rollback drill audit worker health is {health.AlertLevel}", health.AlertLevel, new()
        {
            ["health_id"] = health.HealthId,
            ["plan_id"] = plan.PlanId,
            ["max_severity"] = health.AlertLevel,
            ["blocked_count"] = health.MissedRunCount + health.FailedJobCount,
            ["approval_required_count"] = health.RetryableCount,
            ["decision_count"] = health.Alerts.Length,
            ["summary"] = AssuranceJson.Node(plan.Summary),
            ["alerts"] = new JsonArray([.. health.Alerts.Take(maxAlerts).Select(AssuranceJson.Node)]),
            ["omitted_alert_count"] = Math.Max(0, health.Alerts.Length - maxAlerts),
            ["recommendations"] = List(health.Recommendations),
        });

    private static AssuranceEvent Event(
        string type,
        string id,
        string notice,
        DateTimeOffset at,
        string by,
        string title,
        string level,
        JsonObject more
    )
    {
        var body = new JsonObject
        {
            ["event_type"] = type,
            ["product"] = AssuranceNames.Product,
            ["session_id"] = id,
            ["generated_at"] = Moment(at),
            ["generated_by"] = by,
            ["title"] = title,
            ["alert_level"] = level,
        };
        foreach (var (name, value) in more.ToArray())
        {
            more.Remove(name);
            body[name] = value;
        }

        body["controls"] = List(["holds-no-connector-secrets", "acknowledgements-record-review-only"]);
        return new(type, id, notice, body);
    }

    private static JsonNode? Moment(DateTimeOffset? at) => at is { } moment ? AssuranceJson.Node(moment) : null;

    private static JsonArray List(ImmutableArray<string> texts) => new([.. texts.Select(t => (JsonNode)JsonValue.Create(t))]);
}
