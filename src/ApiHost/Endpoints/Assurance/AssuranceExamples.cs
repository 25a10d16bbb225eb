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

    public const string DrillSchedule =
        """{"schedule_id":"payments","title":"Payments rollback","owner":"payments","environment":"production","cadence":"monthly","next_drill_at":"2026-01-31T12:00:00.000Z","last_drill_at":null,"providers":["slack"],"maintenance_windows":[],"owner_calendar":[],"status":"due_soon"}""";

    public const string DeliveredNotification =
        $$"""{"schedule":{{DrillSchedule}},"plan":{"plan_id":"gordn-0011223344556677","selected_providers":["slack"]},"delivery":{{Delivery}},"plan_metadata":{{EvidenceRow}},"metadata":{{EvidenceRow}},"success":true,"event_id":"payments","actor":{{Actor}}}""";

    public const string DeliveredAuditPackage =
        $$"""{"audit_package":{{AuditPackage}},"audit_metadata":{{EvidenceRow}},"delivery_plan":{"delivery_id":"gordackdelivery-0011223344556677"},"plan_metadata":{{EvidenceRow}},"delivery":{{Delivery}},"metadata":{{EvidenceRow}},"success":true,"actor":{{Actor}}}""";

    public const string ExportedAuditPackage = $$"""{"audit_package":{{AuditPackage}},"metadata":{{EvidenceRow}},"actor":{{Actor}}}""";

    public const string Acknowledgement =
        $$"""{"acknowledgement":{"acknowledgement_id":"gordack-0011223344556677","provider":"slack","acknowledgement_state":"acknowledged","acknowledged_by":"otto","acknowledged_as":"release-manager"},"metadata":{{EvidenceRow}},"actor":{{Actor}}}""";

    public const string BulkAcknowledgement =
        $$"""{"acknowledgement_count":1,"acknowledgements":[{"acknowledgement_id":"gordack-0011223344556677","schedule_id":"payments","provider":"slack"}],"metadata":[{{EvidenceRow}}],"actor":{{Actor}}}""";

    public const string RetryPlan =
        $$"""{"plan":{"retry_plan_id":"gordackretry-0011223344556677","retryable_count":1,"retry_decisions":[{{RetryDecision}}]},"metadata":{{EvidenceRow}},"actor":{{Actor}}}""";

    public const string RetryWorkerRun =
        $$"""{"run":{"run_id":"gordackworker-0011223344556677","status":"completed","dry_run":true},"metadata":{{EvidenceRow}},"retry_metadata":{{EvidenceRow}},"retry_results":[{"decision":{{RetryDecision}},"skipped":"dry_run"}],"actor":{{Actor}}}""";

    public const string RetryWorkerHealth =
        """{"health_id":"gordackhealth-0011223344556677","alert_level":"critical","missed_run_count":1,"alerts":[{"severity":"critical","category":"missed_worker_run","message":"The worker did not run within the expected interval."}]}""";

    public const string DeliveredHealthAlert =
        $$"""{"health":{{RetryWorkerHealth}},"plan":{"plan_id":"gordackhealthalert-0011223344556677","selected_providers":["slack"]},"delivery":{{Delivery}},"plan_metadata":{{EvidenceRow}},"metadata":{{EvidenceRow}},"success":true,"event_id":"gordackhealth-0011223344556677","actor":{{Actor}}}""";

    /// <summary>A request and its response, as the SaaS contract endpoints return them.</summary>
    public const string SaasRequestResponse =
        """{"request":{"operation":"saas_operating_automation_worker_handoff","correlation_id":"saas-001122334455"},"response":{"status":"requires_private_service","correlation_id":"saas-001122334455"}}""";

    public const string SaasContractDescription =
        """{"schema_version":"cavra.saas_control_plane.contract.v1","operations":[{"name":"saas_operating_automation"}]}""";

    private const string Actor = """{"subject":"otto","tenant_id":"demo","roles":["operator"]}""";
    private const string Delivery =
        """{"schema_version":"cavra.connector.delivery.v1","success":true,"deliveries":[{"provider":"slack","success":true,"status_code":200,"attempt_count":1}]}""";
    private const string AuditPackage =
        """{"audit_id":"gordackaudit-0011223344556677","route_count":1,"outstanding_count":0,"alert_level":"healthy"}""";
    private const string RetryDecision =
        """{"delivery_id":"gordackdelivery-0011223344556677","provider":"splunk","action":"retry","retry_count":1}""";
}
