using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>Wraps assurance documents in the evidence rows that are stored and listed. Each row embeds its complete document.</summary>
public static class EvidenceRowMapper
{
    private const string RowSchemaVersion = "cavra.evidence.metadata.v1";

    /// <summary>The name of the JSON property that holds the document, by document kind.</summary>
    private static readonly ImmutableDictionary<string, string> DocumentPropertyNames = new Dictionary<string, string>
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

    public static EvidenceRow FromNotificationPlan(NotificationPlan plan) =>
        CreateRow(
            AssuranceNames.NotificationPlan,
            plan.PlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.RouteDecisions.Length, plan.SuppressedRouteCount, plan.DeliverableRouteCount),
            plan.EligibleProviders,
            plan.AcknowledgementRequiredProviders,
            AssuranceJsonSerializer.SerializeToNode(plan),
            new()
            {
                ["plan_id"] = plan.PlanId,
                ["schedule_id"] = plan.ScheduleId,
                ["alert_level"] = plan.AlertLevel,
                ["selected_providers"] = ToJsonArray(plan.SelectedProviders),
                ["suppressed_providers"] = ToJsonArray(plan.SuppressedProviders),
                ["acknowledgement_required_providers"] = ToJsonArray(plan.AcknowledgementRequiredProviders),
                ["deliverable_route_count"] = plan.DeliverableRouteCount,
                ["suppressed_route_count"] = plan.SuppressedRouteCount,
                ["maintenance_suppressed_count"] = plan.MaintenanceSuppressedCount,
                ["calendar_suppressed_count"] = plan.CalendarSuppressedCount,
            }
        );

    /// <summary>Creates the evidence row for an acknowledgement.</summary>
    /// <param name="kind">The document kind: a notification, health alert or retry acknowledgement.</param>
    public static EvidenceRow FromAcknowledgement(string kind, Acknowledgement acknowledgement)
    {
        var extraFields = new JsonObject { ["acknowledgement_id"] = acknowledgement.AcknowledgementId };
        foreach (
            var (name, id) in new[]
            {
                ("schedule_id", acknowledgement.ScheduleId),
                ("health_id", acknowledgement.HealthId),
                ("retry_plan_id", acknowledgement.RetryPlanId),
                ("plan_id", acknowledgement.PlanId),
                ("delivery_id", acknowledgement.DeliveryId),
                ("audit_id", acknowledgement.AuditId),
            }
        )
        {
            if (id is not null)
                extraFields[name] = id;
        }

        extraFields["provider"] = acknowledgement.Provider;
        extraFields["acknowledgement_state"] = acknowledgement.AcknowledgementState;
        return CreateRow(
            kind,
            acknowledgement.AcknowledgementId,
            acknowledgement.AcknowledgedAt,
            acknowledgement.AcknowledgedBy,
            (1, 0, 0),
            [acknowledgement.Provider],
            [],
            AssuranceJsonSerializer.SerializeToNode(acknowledgement),
            extraFields
        );
    }

    public static EvidenceRow FromAuditPackage(AuditPackage package) =>
        CreateRow(
            AssuranceNames.AuditPackage,
            package.AuditId,
            package.GeneratedAt,
            package.GeneratedBy,
            (package.RouteCount, package.OutstandingCount, package.OutstandingCount),
            [.. package.Routes.Select(r => r.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJsonSerializer.SerializeToNode(package),
            new()
            {
                ["audit_id"] = package.AuditId,
                ["alert_level"] = package.AlertLevel,
                ["route_count"] = package.RouteCount,
                ["acknowledgement_count"] = package.AcknowledgementCount,
                ["outstanding_count"] = package.OutstandingCount,
            }
        );

    public static EvidenceRow FromAuditDeliveryPlan(AuditDeliveryPlan plan) =>
        CreateRow(
            AssuranceNames.AuditDeliveryPlan,
            plan.DeliveryId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.DestinationCount, plan.OutstandingCount, plan.OutstandingCount),
            plan.SelectedProviders,
            [],
            AssuranceJsonSerializer.SerializeToNode(plan),
            new()
            {
                ["delivery_id"] = plan.DeliveryId,
                ["audit_id"] = plan.AuditId,
                ["alert_level"] = plan.AlertLevel,
                ["cadence"] = plan.Cadence,
                ["selected_providers"] = ToJsonArray(plan.SelectedProviders),
                ["destination_count"] = plan.DestinationCount,
                ["route_count"] = plan.RouteCount,
                ["outstanding_count"] = plan.OutstandingCount,
            }
        );

    public static EvidenceRow FromRetryPlan(RetryPlan plan) =>
        CreateRow(
            AssuranceNames.RetryPlan,
            plan.RetryPlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.DecisionCount, plan.SuppressedCount, plan.RetryableCount),
            [.. plan.RetryDecisions.Select(d => d.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJsonSerializer.SerializeToNode(plan),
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
    public static EvidenceRow FromWorkerRun(WorkerRun run, JsonArray results) =>
        CreateRow(
            AssuranceNames.WorkerRun,
            run.RunId,
            run.GeneratedAt,
            run.GeneratedBy,
            (run.Summary.FollowUpActionCount, run.Summary.SuppressedRetryCount, run.Summary.ApprovalPendingCount),
            [.. run.FollowUpActions.Select(a => a.Provider).Distinct(StringComparer.Ordinal)],
            [],
            AssuranceJsonSerializer.SerializeToNode(run),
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

    public static EvidenceRow FromHealthAlertPlan(HealthAlertPlan plan) =>
        CreateRow(
            AssuranceNames.HealthAlertPlan,
            plan.PlanId,
            plan.GeneratedAt,
            plan.GeneratedBy,
            (plan.EligibleProviders.Length, plan.SuppressedProviders.Length, plan.AcknowledgementRequiredProviders.Length),
            plan.EligibleProviders,
            plan.AcknowledgementRequiredProviders,
            AssuranceJsonSerializer.SerializeToNode(plan),
            new()
            {
                ["plan_id"] = plan.PlanId,
                ["health_id"] = plan.HealthId,
                ["alert_level"] = plan.AlertLevel,
                ["selected_providers"] = ToJsonArray(plan.SelectedProviders),
                ["suppressed_providers"] = ToJsonArray([.. plan.SuppressedProviders.Select(s => s.Provider)]),
                ["acknowledgement_required_providers"] = ToJsonArray(plan.AcknowledgementRequiredProviders),
            }
        );

    /// <summary>Creates the evidence row for a delivery to notification providers.</summary>
    /// <param name="source">The <c>connector_delivery_source</c> value.</param>
    /// <param name="relatedIds">The IDs of the delivered content, with their field names.</param>
    public static EvidenceRow FromDelivery(
        ConnectorDelivery delivery,
        string id,
        string source,
        string generatedBy,
        params ReadOnlySpan<(string Name, string Id)> relatedIds
    )
    {
        var failed = delivery.GetFailedProviders();
        var extraFields = new JsonObject
        {
            ["connector_delivery_source"] = source,
            ["event_type"] = delivery.EventType,
            ["event_id"] = delivery.EventId,
            ["delivery_success"] = delivery.Success,
            ["providers"] = ToJsonArray(delivery.GetProviders()),
            ["failed_providers"] = ToJsonArray(failed),
            ["status_codes"] = new JsonArray([
                .. delivery.Deliveries.Select(d => d.StatusCode).OfType<int>().Select(c => (JsonNode)JsonValue.Create(c)),
            ]),
        };
        foreach (var (name, value) in relatedIds)
            extraFields[name] = value;
        return CreateRow(
            AssuranceNames.DeliveryMetadataKind,
            id,
            delivery.GeneratedAt,
            generatedBy,
            (delivery.GetProviders().Length, failed.Length, 0),
            delivery.GetProviders(),
            failed,
            AssuranceJsonSerializer.SerializeToNode(delivery),
            extraFields
        );
    }

    /// <summary>Creates the evidence row for a provider's recovery.</summary>
    /// <param name="relatedIds">The IDs of the delivered content, with their field names.</param>
    public static EvidenceRow FromRecovery(ConnectorRecovery recovery, params ReadOnlySpan<(string Name, string Id)> relatedIds)
    {
        var extraFields = new JsonObject
        {
            ["recovery_id"] = recovery.RecoveryId,
            ["provider"] = recovery.Provider,
            ["failure_count"] = recovery.FailureCount,
        };
        foreach (var (name, value) in relatedIds)
            extraFields[name] = value;
        return CreateRow(
            AssuranceNames.Recovery,
            recovery.RecoveryId,
            recovery.GeneratedAt,
            recovery.GeneratedBy,
            (1, 0, 0),
            [recovery.Provider],
            [],
            AssuranceJsonSerializer.SerializeToNode(recovery),
            extraFields
        );
    }

    /// <summary>Creates the evidence row that records the results of a handoff's checks.</summary>
    public static EvidenceRow FromHandoffReadiness(HandoffView handoff, DateTimeOffset now) =>
        CreateRow(
            AssuranceNames.HandoffReadiness,
            AssuranceNames.CreateDeterministicId("handoffready-", handoff.HandoffId, $"{now.UtcTicks}"),
            now,
            handoff.AcceptedBy,
            (handoff.Checks.Length, handoff.Checks.Count(c => c.Status == "blocked"), 0),
            [],
            [],
            AssuranceJsonSerializer.SerializeToNode(handoff),
            new() { ["handoff_id"] = handoff.HandoffId, ["handoff_status"] = handoff.HandoffStatus }
        );

    /// <summary>Deserializes the document embedded in a row's JSON.</summary>
    public static T ReadDocument<T>(string kind, string row)
    {
        using var json = JsonDocument.Parse(row);
        return AssuranceJsonSerializer.Deserialize<T>(json.RootElement.GetProperty(DocumentPropertyNames[kind]));
    }

    private static EvidenceRow CreateRow(
        string kind,
        string id,
        DateTimeOffset createdAt,
        string signer,
        (int Decisions, int Blocked, int Approvals) counts,
        ImmutableArray<string> providers,
        ImmutableArray<string> pending,
        JsonNode document,
        JsonObject extraFields
    )
    {
        var isDelivery = kind == AssuranceNames.DeliveryMetadataKind;
        var metadataKind = isDelivery ? kind : AssuranceNames.GetMetadataKind(kind);
        var row = new JsonObject
        {
            ["schema_version"] = RowSchemaVersion,
            ["product"] = AssuranceNames.Product,
            ["session_id"] = id,
            ["created_at"] = AssuranceJsonSerializer.SerializeToNode(createdAt),
            ["metadata_kind"] = metadataKind,
            ["signer"] = signer,
            ["decision_count"] = counts.Decisions,
            ["blocked_count"] = counts.Blocked,
            ["approval_required_count"] = counts.Approvals,
        };
        foreach (var (name, value) in extraFields.ToArray())
        {
            extraFields.Remove(name);
            row[name] = value;
        }

        row[isDelivery ? "delivery" : DocumentPropertyNames[kind]] = document;
        return new(metadataKind, id, createdAt, providers, pending, AssuranceJsonSerializer.Serialize(row));
    }

    private static JsonArray ToJsonArray(ImmutableArray<string> values) => new([.. values.Select(t => (JsonNode)JsonValue.Create(t))]);
}
