using System.Security.Cryptography;

namespace Cavra.Actors.Assurance;

/// <summary>The identifiers and fixed values used by the assurance API.</summary>
public static class AssuranceNames
{
    /// <summary>The product name included in every document.</summary>
    public const string Product = "CAVRA";

    /// <summary>The document kinds, as they appear in schema versions.</summary>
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
    public const string DeliveryMetadataKind = "release-connector-delivery";

    /// <summary>The values of <c>connector_delivery_source</c>, which identify what a delivery contained.</summary>
    public const string
        NotificationSource = "go_backend_rollback_drill_notification",
        AuditSource = "go_backend_rollback_drill_acknowledgement_audit",
        HealthAlertSource = "go_backend_rollback_drill_acknowledgement_audit_worker_health_alert";

    private const string MetadataPrefix = "go-backend-rollback-drill-";

    /// <summary>All document kinds that are stored as evidence.</summary>
    public static readonly ImmutableArray<string> DocumentKinds =
    [
        NotificationPlan, NotificationAck, AuditPackage, AuditDeliveryPlan, RetryPlan, RetryAck, WorkerRun, HealthAlertPlan, HealthAlertAck,
        Recovery, HandoffReadiness,
    ];

    /// <summary>The notification provider types that release assurance supports.</summary>
    public static readonly ImmutableArray<string> Providers =
        ["slack", "teams", "google_chat", "webhook", "splunk", "sentinel", "datadog", "jira", "servicenow", "email", "pagerduty"];

    /// <summary>The valid acknowledgement states for a notification route or health alert.</summary>
    public static readonly ImmutableArray<string> AcknowledgementStates = ["acknowledged", "dismissed", "escalated", "resolved"];

    /// <summary>The acknowledgement state that allows a retry.</summary>
    public const string Accepted = "accepted";

    /// <summary>The valid acknowledgement states for a retry.</summary>
    public static readonly ImmutableArray<string> RetryStates = [Accepted, "deferred", "escalated", "resolved", "dismissed"];

    /// <summary>Returns the <c>metadata_kind</c> for a document kind.</summary>
    public static string GetMetadataKind(string kind) => MetadataPrefix + kind;

    /// <summary>Returns the <c>schema_version</c> for a document kind.</summary>
    public static string GetSchemaVersion(string kind) => $"cavra.go-backend-pilot.rollback-drill-{kind}.v1";

    /// <summary>Returns the name of the dashboard field that counts rows of a <c>metadata_kind</c>.</summary>
    public static string GetCountFieldName(string metadataKind) =>
        (metadataKind.StartsWith(MetadataPrefix, StringComparison.Ordinal) ? metadataKind[MetadataPrefix.Length..] : metadataKind).Replace('-', '_')
        + "_count";

    /// <summary>Returns a deterministic ID: the prefix followed by 16 hex digits of the SHA-256 hash of the parts.</summary>
    public static string CreateDeterministicId(string prefix, params IEnumerable<string> parts)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in parts)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(part));
            // Parts never contain a NUL byte, so this separator keeps different lists from hashing the same bytes.
            hash.AppendData([0]);
        }

        return prefix + Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 8));
    }
}
