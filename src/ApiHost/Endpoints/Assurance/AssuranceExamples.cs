namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Abbreviated example responses of the assurance API for the OpenAPI document.</summary>
internal static class AssuranceExamples
{
    public const string Row =
        """{"schema_version":"cavra.evidence.metadata.v1","product":"CAVRA","session_id":"gordn-0011223344556677","created_at":"2026-01-31T12:00:00.000Z","metadata_kind":"go-backend-rollback-drill-notification-plan"}""";

    public const string List =
        $$"""{"schema_version":"cavra.go-backend-pilot.rollback-drill-notification-history.v1","product":"CAVRA","items":[{{Row}}],"total":1,"limit":50,"offset":0}""";

    public const string Dashboard =
        $$"""{"alert_level":"critical","plan_count":1,"delivery_count":1,"failed_delivery_count":0,"outstanding_acknowledgement_count":1,"latest":[{{Row}}]}""";

    public const string WorkerDashboard =
        $$"""{"alert_level":"healthy","run_count":2,"dry_run_count":1,"executed_count":1,"retryable_count":0,"selected_retry_count":0,"latest":[{{Row}}]}""";

    public const string Schedule =
        """{"schedule_id":"payments","title":"Payments rollback","owner":"payments","environment":"production","cadence":"monthly","next_drill_at":"2026-01-31T12:00:00.000Z","last_drill_at":null,"providers":["slack"],"maintenance_windows":[],"owner_calendar":[],"status":"due_soon"}""";

    public const string Notified =
        $$"""{"schedule":{{Schedule}},"plan":{"plan_id":"gordn-0011223344556677","selected_providers":["slack"]},"delivery":{{Delivery}},"plan_metadata":{{Row}},"metadata":{{Row}},"success":true,"event_id":"payments","actor":{{Actor}}}""";

    public const string Audited =
        $$"""{"audit_package":{{Package}},"audit_metadata":{{Row}},"delivery_plan":{"delivery_id":"gordackdelivery-0011223344556677"},"plan_metadata":{{Row}},"delivery":{{Delivery}},"metadata":{{Row}},"success":true,"actor":{{Actor}}}""";

    public const string Exported = $$"""{"audit_package":{{Package}},"metadata":{{Row}},"actor":{{Actor}}}""";

    public const string Acknowledged =
        $$"""{"acknowledgement":{"acknowledgement_id":"gordack-0011223344556677","provider":"slack","acknowledgement_state":"acknowledged","acknowledged_by":"otto","acknowledged_as":"release-manager"},"metadata":{{Row}},"actor":{{Actor}}}""";

    public const string AllAcknowledged =
        $$"""{"acknowledgement_count":1,"acknowledgements":[{"acknowledgement_id":"gordack-0011223344556677","schedule_id":"payments","provider":"slack"}],"metadata":[{{Row}}],"actor":{{Actor}}}""";

    public const string Planned =
        $$"""{"plan":{"retry_plan_id":"gordackretry-0011223344556677","retryable_count":1,"retry_decisions":[{{Decision}}]},"metadata":{{Row}},"actor":{{Actor}}}""";

    public const string Ran =
        $$"""{"run":{"run_id":"gordackworker-0011223344556677","status":"completed","dry_run":true},"metadata":{{Row}},"retry_metadata":{{Row}},"retry_results":[{"decision":{{Decision}},"skipped":"dry_run"}],"actor":{{Actor}}}""";

    public const string Health =
        """{"health_id":"gordackhealth-0011223344556677","alert_level":"critical","missed_run_count":1,"alerts":[{"severity":"critical","category":"missed_worker_run","message":"The worker did not run within the expected interval."}]}""";

    public const string Alerted =
        $$"""{"health":{{Health}},"plan":{"plan_id":"gordackhealthalert-0011223344556677","selected_providers":["slack"]},"delivery":{{Delivery}},"plan_metadata":{{Row}},"metadata":{{Row}},"success":true,"event_id":"gordackhealth-0011223344556677","actor":{{Actor}}}""";

    /// <summary>A request and its response, as the SaaS contract endpoints return them.</summary>
    public const string Pair =
        """{"request":{"operation":"saas_operating_automation_worker_handoff","correlation_id":"saas-001122334455"},"response":{"status":"requires_private_service","correlation_id":"saas-001122334455"}}""";

    public const string Contract =
        """{"schema_version":"cavra.saas_control_plane.contract.v1","operations":[{"name":"saas_operating_automation"}]}""";

    private const string Actor = """{"subject":"otto","tenant_id":"demo","roles":["operator"]}""";
    private const string Delivery =
        """{"schema_version":"cavra.connector.delivery.v1","success":true,"deliveries":[{"provider":"slack","success":true,"status_code":200,"attempt_count":1}]}""";
    private const string Package = """{"audit_id":"gordackaudit-0011223344556677","route_count":1,"outstanding_count":0,"alert_level":"healthy"}""";
    private const string Decision = """{"delivery_id":"gordackdelivery-0011223344556677","provider":"splunk","action":"retry","retry_count":1}""";
}
