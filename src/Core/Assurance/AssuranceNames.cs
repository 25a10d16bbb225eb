using System.Security.Cryptography;

namespace Cavra.Actors.Assurance;

/// <summary>Names of the assurance API.</summary>
public static class AssuranceNames
{
    /// <summary>Stands in every document.</summary>
    public const string Product = "CAVRA";

    /// <summary>Kinds of documents, as they stand in schema versions.</summary>
    public const string
        NotificationPlan = "notification-plan",
        NotificationAck = "notification-ack",
        AuditPackage = "acknowledgement-audit-package",
        AuditDeliveryPlan = "acknowledgement-audit-delivery-plan",
        RetryPlan = "acknowledgement-audit-delivery-retry-plan",
        RetryAck = "acknowledgement-audit-delivery-retry-ack",
        WorkerRun = "acknowledgement-audit-delivery-worker-run",
        HealthAlertPlan = "acknowledgement-audit-delivery-worker-health-alert-plan",
        HealthAlertAck = "acknowledgement-audit-delivery-worker-health-alert-ack",
        Recovery = "connector-recovery",
        HandoffReadiness = "worker-handoff-readiness";

    /// <summary>The <c>metadata_kind</c> of connector deliveries.</summary>
    public const string Delivery = "release-connector-delivery";

    /// <summary>What a delivery was about: its <c>connector_delivery_source</c>.</summary>
    public const string
        FromNotification = "go_backend_rollback_drill_notification",
        FromAudit = "go_backend_rollback_drill_acknowledgement_audit",
        FromHealthAlert = "go_backend_rollback_drill_acknowledgement_audit_worker_health_alert";

    private const string MetadataPrefix = "go-backend-rollback-drill-";

    /// <summary>Every kind of document that is kept.</summary>
    public static readonly ImmutableArray<string> Kinds =
    [
        NotificationPlan, NotificationAck, AuditPackage, AuditDeliveryPlan, RetryPlan, RetryAck, WorkerRun, HealthAlertPlan, HealthAlertAck,
        Recovery, HandoffReadiness,
    ];

    /// <summary>Connector types that can be providers.</summary>
    public static readonly ImmutableArray<string> Providers =
        ["slack", "teams", "google_chat", "webhook", "splunk", "sentinel", "datadog", "jira", "servicenow", "email", "pagerduty"];

    /// <summary>What became of a notification's or an alert's route.</summary>
    public static readonly ImmutableArray<string> AcknowledgementStates = ["acknowledged", "dismissed", "escalated", "resolved"];

    /// <summary>The decision that allows a retry.</summary>
    public const string Accepted = "accepted";

    /// <summary>What was decided about a retry.</summary>
    public static readonly ImmutableArray<string> RetryStates = [Accepted, "deferred", "escalated", "resolved", "dismissed"];

    /// <summary>The <c>metadata_kind</c> of a kind of document.</summary>
    public static string Metadata(string kind) => MetadataPrefix + kind;

    /// <summary>The <c>schema_version</c> of a kind of document.</summary>
    public static string Schema(string kind) => $"cavra.go-backend-pilot.rollback-drill-{kind}.v1";

    /// <summary>The dashboards' field for a <c>metadata_kind</c>.</summary>
    public static string CountField(string metadataKind) =>
        (metadataKind.StartsWith(MetadataPrefix, StringComparison.Ordinal) ? metadataKind[MetadataPrefix.Length..] : metadataKind).Replace('-', '_')
        + "_count";

    /// <summary>An id that is the same for the same state: the prefix and 16 hex digits of a hash over the parts.</summary>
    public static string Fingerprint(string prefix, params IEnumerable<string> parts)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in parts)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(part));
            // No part holds one: no two lists give the same bytes.
            hash.AppendData([0]);
        }

        return prefix + Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 8));
    }
}
