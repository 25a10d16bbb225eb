using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>Wraps assurance documents in the evidence rows that are stored and listed. Each row embeds its complete document.</summary>
public static class EvidenceRows
{
    private const string Schema = "cavra.evidence.metadata.v1";

    /// <summary>The name of the JSON property that holds the document, by document kind.</summary>
    private static readonly ImmutableDictionary<string, string> Members = new Dictionary<string, string>
    {
        [AssuranceNames.NotificationPlan] = "plan",
        [AssuranceNames.NotificationAck] = "acknowledgement",
        [AssuranceNames.AuditPackage] = "acknowledgement_audit_package",
        [AssuranceNames.AuditDeliveryPlan] = "acknowledgement_audit_delivery_plan",
        [AssuranceNames.RetryPlan] = "acknowledgement_audit_delivery_retry_plan",
        [AssuranceNames.RetryAck] = "retry_acknowledgement",
        [AssuranceNames.WorkerRun] = "acknowledgement_audit_delivery_worker_run",
        [AssuranceNames.HealthAlertPlan] = "worker_health_alert_plan",
        [AssuranceNames.HealthAlertAck] = "worker_health_alert_acknowledgement",
        [AssuranceNames.Recovery] = "connector_recovery",
        [AssuranceNames.HandoffReadiness] = "worker_handoff",
    }.ToImmutableDictionary();

    public static EvidenceRow Of(NotificationPlan plan) =>
        Row(
            AssuranceNames.NotificationPlan,
            plan.PlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.RouteDecisions.Length, plan.SuppressedRouteCount, plan.DeliverableRouteCount),
            plan.EligibleProviders,
            plan.AcknowledgementRequiredProviders,
            AssuranceJson.Node(plan),
            new()
            {
                ["plan_id"] = plan.PlanId,
                ["schedule_id"] = plan.ScheduleId,
                ["alert_level"] = plan.AlertLevel,
                ["selected_providers"] = List(plan.SelectedProviders),
                ["suppressed_providers"] = List(plan.SuppressedProviders),
                ["acknowledgement_required_providers"] = List(plan.AcknowledgementRequiredProviders),
                ["deliverable_route_count"] = plan.DeliverableRouteCount,
                ["suppressed_route_count"] = plan.SuppressedRouteCount,
                ["maintenance_suppressed_count"] = plan.MaintenanceSuppressedCount,
                ["calendar_suppressed_count"] = plan.CalendarSuppressedCount,
            }
        );

    /// <summary>Creates the evidence row for an acknowledgement.</summary>
    /// <param name="kind">The document kind: a notification, health alert or retry acknowledgement.</param>
    public static EvidenceRow Of(string kind, Acknowledgement said)
    {
        var more = new JsonObject { ["acknowledgement_id"] = said.AcknowledgementId };
        foreach (
            var (name, id) in new[]
            {
                ("schedule_id", said.ScheduleId),
                ("health_id", said.HealthId),
                ("retry_plan_id", said.RetryPlanId),
                ("plan_id", said.PlanId),
                ("delivery_id", said.DeliveryId),
                ("audit_id", said.AuditId),
            }
        )
        {
            if (id is not null)
                more[name] = id;
        }

        more["provider"] = said.Provider;
        more["acknowledgement_state"] = said.AcknowledgementState;
        return Row(
            kind,
            said.AcknowledgementId,
            said.AcknowledgedAt,
            said.AcknowledgedBy,
            (1, 0, 0),
            [said.Provider],
            [],
            AssuranceJson.Node(said),
            more
        );
    }

    public static EvidenceRow Of(AuditPackage package) =>
        Row(
            AssuranceNames.AuditPackage,
            package.AuditId,
            package.GeneratedAt,
            package.GeneratedBy,
            (package.RouteCount, package.OutstandingCount, package.OutstandingCount),
            [.. package.Routes.Select(r => r.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJson.Node(package),
            new()
            {
                ["audit_id"] = package.AuditId,
                ["alert_level"] = package.AlertLevel,
                ["route_count"] = package.RouteCount,
                ["acknowledgement_count"] = package.AcknowledgementCount,
                ["outstanding_count"] = package.OutstandingCount,
            }
        );

    public static EvidenceRow Of(AuditDeliveryPlan plan) =>
        Row(
            AssuranceNames.AuditDeliveryPlan,
            plan.DeliveryId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.DestinationCount, plan.OutstandingCount, plan.OutstandingCount),
            plan.SelectedProviders,
            [],
            AssuranceJson.Node(plan),
            new()
            {
                ["delivery_id"] = plan.DeliveryId,
                ["audit_id"] = plan.AuditId,
                ["alert_level"] = plan.AlertLevel,
                ["cadence"] = plan.Cadence,
                ["selected_providers"] = List(plan.SelectedProviders),
                ["destination_count"] = plan.DestinationCount,
                ["route_count"] = plan.RouteCount,
                ["outstanding_count"] = plan.OutstandingCount,
            }
        );

    public static EvidenceRow Of(RetryPlan plan) =>
        Row(
            AssuranceNames.RetryPlan,
            plan.RetryPlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.DecisionCount, plan.SuppressedCount, plan.RetryableCount),
            [.. plan.RetryDecisions.Select(d => d.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJson.Node(plan),
            new()
            {
                ["retry_plan_id"] = plan.RetryPlanId,
                ["alert_level"] = plan.AlertLevel,
                ["retryable_count"] = plan.RetryableCount,
                ["waiting_count"] = plan.WaitingCount,
                ["suppressed_count"] = plan.SuppressedCount,
            }
        );

    /// <summary>Creates the evidence row for a run of the retry worker.</summary>
    /// <param name="results">The run's <c>retry_results</c>, stored so that a repeated request can be replayed.</param>
    public static EvidenceRow Of(WorkerRun run, JsonArray results) =>
        Row(
            AssuranceNames.WorkerRun,
            run.RunId,
            run.GeneratedAt,
            run.GeneratedBy,
            (run.Summary.FollowUpActionCount, run.Summary.SuppressedRetryCount, run.Summary.ApprovalPendingCount),
            [.. run.FollowUpActions.Select(a => a.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJson.Node(run),
            new()
            {
                ["run_id"] = run.RunId,
                ["status"] = run.Status,
                ["dry_run"] = run.DryRun,
                ["cadence"] = run.Schedule.Cadence,
                ["retryable_count"] = run.Summary.RetryableCount,
                ["selected_retry_count"] = run.Summary.SelectedRetryCount,
                ["retry_results"] = results,
            }
        );

    public static EvidenceRow Of(HealthAlertPlan plan) =>
        Row(
            AssuranceNames.HealthAlertPlan,
            plan.PlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.EligibleProviders.Length, plan.SuppressedProviders.Length, plan.AcknowledgementRequiredProviders.Length),
            plan.EligibleProviders,
            plan.AcknowledgementRequiredProviders,
            AssuranceJson.Node(plan),
            new()
            {
                ["plan_id"] = plan.PlanId,
                ["health_id"] = plan.HealthId,
                ["alert_level"] = plan.AlertLevel,
                ["selected_providers"] = List(plan.SelectedProviders),
                ["suppressed_providers"] = List([.. plan.SuppressedProviders.Select(s => s.Provider)]),
                ["acknowledgement_required_providers"] = List(plan.AcknowledgementRequiredProviders),
            }
        );

    /// <summary>Creates the evidence row for a delivery to notification providers.</summary>
    /// <param name="source">The <c>connector_delivery_source</c> value.</param>
    /// <param name="about">The IDs of the delivered content, with their field names.</param>
    public static EvidenceRow Of(
        ConnectorDelivery delivery,
        string id,
        string source,
        string generatedBy,
        params ReadOnlySpan<(string Name, string Id)> about
    )
    {
        var failed = delivery.Failed();
        var more = new JsonObject
        {
            ["connector_delivery_source"] = source,
            ["event_type"] = delivery.EventType,
            ["event_id"] = delivery.EventId,
            ["delivery_success"] = delivery.Success,
            ["providers"] = List(delivery.To()),
            ["failed_providers"] = List(failed),
            ["status_codes"] = new JsonArray([
                .. delivery.Deliveries.Select(d => d.StatusCode).OfType<int>().Select(c => (JsonNode)JsonValue.Create(c)),
            ]),
        };
        foreach (var (name, value) in about)
            more[name] = value;
        return Row(
            AssuranceNames.Delivery,
            id,
            delivery.GeneratedAt,
            generatedBy,
            (delivery.To().Length, failed.Length, 0),
            delivery.To(),
            failed,
            AssuranceJson.Node(delivery),
            more
        );
    }

    /// <summary>Creates the evidence row for a provider's recovery.</summary>
    /// <param name="about">The IDs of the delivered content, with their field names.</param>
    public static EvidenceRow Of(ConnectorRecovery recovery, params ReadOnlySpan<(string Name, string Id)> about)
    {
        var more = new JsonObject
        {
            ["recovery_id"] = recovery.RecoveryId,
            ["provider"] = recovery.Provider,
            ["failure_count"] = recovery.FailureCount,
        };
        foreach (var (name, value) in about)
            more[name] = value;
        return Row(
            AssuranceNames.Recovery,
            recovery.RecoveryId,
            recovery.GeneratedAt,
            recovery.GeneratedBy,
            (1, 0, 0),
            [recovery.Provider],
            [],
            AssuranceJson.Node(recovery),
            more
        );
    }

    /// <summary>Creates the evidence row that records the results of a handoff's checks.</summary>
    public static EvidenceRow Of(HandoffView handoff, DateTimeOffset now) =>
        Row(
            AssuranceNames.HandoffReadiness,
            AssuranceNames.Fingerprint("handoffready-", handoff.HandoffId, $"{now.UtcTicks}"),
            now,
            handoff.AcceptedBy,
            (handoff.Checks.Length, handoff.Checks.Count(c => c.Status == "blocked"), 0),
            [],
            [],
            AssuranceJson.Node(handoff),
            new() { ["handoff_id"] = handoff.HandoffId, ["handoff_status"] = handoff.HandoffStatus }
        );

    /// <summary>Deserializes the document embedded in a row's JSON.</summary>
    public static T Document<T>(string kind, string row)
    {
        using var json = JsonDocument.Parse(row);
        return AssuranceJson.Read<T>(json.RootElement.GetProperty(Members[kind]));
    }

    private static EvidenceRow Row(
        string kind,
        string id,
        DateTimeOffset at,
        string signer,
        (int Decisions, int Blocked, int Approvals) counts,
        ImmutableArray<string> providers,
        ImmutableArray<string> pending,
        JsonNode document,
        JsonObject more
    )
    {
        var delivery = kind == AssuranceNames.Delivery;
        var metadataKind = delivery ? kind : AssuranceNames.Metadata(kind);
        var row = new JsonObject
        {
            ["schema_version"] = Schema,
            ["product"] = AssuranceNames.Product,
            ["session_id"] = id,
            ["created_at"] = AssuranceJson.Node(at),
            ["metadata_kind"] = metadataKind,
            ["signer"] = signer,
            ["decision_count"] = counts.Decisions,
            ["blocked_count"] = counts.Blocked,
            ["approval_required_count"] = counts.Approvals,
        };
        foreach (var (name, value) in more.ToArray())
        {
            more.Remove(name);
            row[name] = value;
        }

        row[delivery ? "delivery" : Members[kind]] = document;
        return new(metadataKind, id, at, providers, pending, AssuranceJson.Text(row));
    }

    private static JsonArray List(ImmutableArray<string> texts) => new([.. texts.Select(t => (JsonNode)JsonValue.Create(t))]);
}
