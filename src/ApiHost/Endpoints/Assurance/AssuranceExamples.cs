namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Abbreviated example responses of the assurance API for the OpenAPI document.</summary>
internal static class AssuranceExamples
{
    public const string EvidenceRow =
        """{"schema_version":"cavra.evidence.metadata.v1","product":"CAVRA","session_id":"gordn-0011223344556677","created_at":"2026-01-31T12:00:00.000Z","metadata_kind":"go-backend-rollback-drill-notification-plan"}""";

    public const string EvidenceList =
        $$"""{"schema_version":"cavra.go-backend-pilot.rollback-drill-notification-history.v1","product":"CAVRA","items":[{{EvidenceRow}}],"total":1,"limit":50,"offset":0}""";

    public const string Dashboard =
        $$"""{"alert_level":"critical","plan_count":1,"delivery_count":1,"failed_delivery_count":0,"outstanding_acknowledgement_count":1,"latest":[{{EvidenceRow}}]}""";

    public const string WorkerDashboard =
        $$"""{"alert_level":"healthy","run_count":2,"dry_run_count":1,"executed_count":1,"retryable_count":0,"selected_retry_count":0,"latest":[{{EvidenceRow}}]}""";

    public const string ExportedAuditPackage = $$"""{"audit_package":{{AuditPackage}},"metadata":{{EvidenceRow}},"actor":{{Actor}}}""";

    public const string BulkAcknowledgement =
        $$"""{"acknowledgement_count":1,"acknowledgements":[{"acknowledgement_id":"gordack-0011223344556677","schedule_id":"payments","provider":"slack"}],"metadata":[{{EvidenceRow}}],"actor":{{Actor}}}""";

    /// <summary>A request and its response, as the SaaS contract endpoints return them.</summary>
    public const string SaasRequestResponse =
        """{"request":{"operation":"saas_operating_automation_worker_handoff","correlation_id":"saas-001122334455"},"response":{"status":"requires_private_service","correlation_id":"saas-001122334455"}}""";

    public const string SaasContractDescription =
        """{"schema_version":"cavra.saas_control_plane.contract.v1","operations":[{"name":"saas_operating_automation"}]}""";

    private const string Actor = """{"subject":"otto","tenant_id":"demo","roles":["operator"]}""";
    private const string AuditPackage =
        """{"audit_id":"gordackaudit-0011223344556677","route_count":1,"outstanding_count":0,"alert_level":"healthy"}""";
}
