namespace Cavra.Actors.Assurance;

/// <summary>A validated worker handoff request, read from the fields that <see cref="SaasRequestParser.ParseHandoffFields"/> returns.</summary>
/// <param name="WorkerMode"><c>dry_run</c>, <c>shadow</c>, <c>live</c> or <c>unknown</c>.</param>
/// <param name="RequiredChecks">The requested checks. Defaults to the worker targets, or to all checks if neither is specified.</param>
/// <param name="WorkerTargets">The worker targets. Defaults to the required checks.</param>
/// <param name="Blockers">The blockers listed in the request, plus any operating automations whose status is blocked.</param>
/// <param name="HandoffStatus"><c>planned</c>, <c>ready</c>, <c>blocked</c>, <c>requires_private_service</c> or <c>unknown</c>.</param>
public sealed record SaasHandoffRequest(
    string TenantId,
    string RequestedBy,
    string DeploymentEnvironment,
    string WorkerMode,
    ImmutableArray<string> RequiredChecks,
    ImmutableArray<string> WorkerTargets,
    string HandoffStatus,
    string SchedulerRef,
    string EvidenceSinkRef,
    string RetryPolicyRef,
    string WorkerOwner,
    ImmutableArray<string> Blockers)
{
    private const string ChecksField = "required_checks", TargetsField = "worker_targets";
    private const string ChecksDescription = "The checks that must run (default: the checks in worker_targets, or all seven checks if "
        + "worker_targets is empty)";

    /// <summary>The valid values of <c>worker_mode</c>.</summary>
    public static readonly ImmutableArray<string> Modes = ["dry_run", "shadow", "live", "unknown"];

    /// <summary>The valid values of <c>handoff_status</c>.</summary>
    public static readonly ImmutableArray<string> Statuses = ["planned", "ready", "blocked", "requires_private_service", "unknown"];

    /// <summary>Reads and validates a handoff request.</summary>
    /// <param name="defaultTenant">The default tenant, or null if the request must specify one.</param>
    /// <exception cref="ContractViolationException">A field is invalid.</exception>
    public static SaasHandoffRequest FromFields(PublicFieldReader fields, string? defaultTenant = null)
    {
        var specifiedField = fields.HasField(ChecksField) ? ChecksField : fields.HasField(TargetsField) ? TargetsField : null;
        var checks = fields.ReadLabels(specifiedField ?? ChecksField, ChecksDescription, SaasContractBuilder.Checks);
        fields.MarkAsKnown("automation_scope", "automation_cadence", "interval_minutes");
        return new(
            fields.ReadLabel("tenant_id", defaultTenant is null
                ? "The tenant ID"
                : "A label for the tenant (default: the token's tenant)", defaultTenant),
            fields.ReadLabel("requested_by", "The requester (default: community)", "community"),
            fields.ReadLabel("deployment_environment", "The deployment environment (default: production)", "production"),
            fields.ReadExactChoice("worker_mode", "The worker mode (default: dry_run)", "dry_run", Modes.AsSpan()),
            fields.ReadLabels(ChecksField, ChecksDescription, checks),
            fields.ReadLabels(TargetsField, "The checks that workers will run (default: the same as required_checks)", checks),
            fields.ReadExactChoice(
                "handoff_status", "The handoff status (default: requires_private_service)", "requires_private_service", Statuses.AsSpan()),
            fields.ReadLabel("scheduler_ref", "A label that identifies the scheduler", "scheduler-pending"),
            fields.ReadLabel("evidence_sink_ref", "A label that identifies where evidence is stored", "evidence-sink-pending"),
            fields.ReadLabel("retry_policy_ref", "A label that identifies the retry policy", "retry-policy-pending"),
            fields.ReadLabel("worker_owner", "The owner of the workers", "operations-owner"),
            [
                .. fields.ReadLabels("blockers", SaasAutomationRequest.BlockersDescription),
                .. SaasAutomationRequest.GetBlockedStatusFields(fields, checks).Select(status => $"{status} is blocked"),
            ]
        );
    }

    /// <summary>Whether a blocked status or any blocker prevents the handoff from running live.</summary>
    public bool IsBlocked => HandoffStatus == "blocked" || !Blockers.IsEmpty;
}

/// <summary>
/// A validated operating automation request, read from the fields that <see cref="SaasRequestParser.ParseAutomationFields"/> returns.
/// </summary>
/// <param name="Statuses">The eight <c>*_status</c> fields by name, in the contract's order.</param>
public sealed record SaasAutomationRequest(
    string TenantId,
    string RequestedBy,
    string AutomationScope,
    string AutomationCadence,
    ImmutableArray<string> RequiredChecks,
    ImmutableArray<KeyValuePair<string, string>> Statuses,
    ImmutableArray<string> Blockers)
{
    /// <summary>The names of the fields that report each automation's readiness.</summary>
    public static readonly ImmutableArray<string> StatusFields =
    [
        "automation_status",
        "billing_monitoring_status",
        "license_telemetry_status",
        "support_followup_status",
        "customer_success_review_status",
        "dashboard_refresh_status",
        "escalation_drill_status",
        "closeout_retry_status",
    ];

    internal const string BlockersDescription = "Issues that block the request";
    private const string StatusDescription = "The readiness status";

    /// <summary>The valid values of the status fields.</summary>
    public static readonly ImmutableArray<string> StatusValues = ["ready", "scheduled", "enabled", "automated", "blocked", "unknown"];

    /// <summary>Returns the status fields that mark the overall automation, or one of the given checks, as blocked.</summary>
    /// <exception cref="ContractViolationException">A status field has an invalid value.</exception>
    public static IEnumerable<string> GetBlockedStatusFields(PublicFieldReader fields, ImmutableArray<string> checks) =>
        StatusFields
            .Where(field => fields.ReadExactChoice(field, StatusDescription, "unknown", StatusValues.AsSpan()) == "blocked")
            .Where(field => field == "automation_status"
                || checks.Any(check => check.StartsWith(field[..^"_status".Length], StringComparison.Ordinal)));

    /// <summary>Reads and validates an operating automation request.</summary>
    /// <exception cref="ContractViolationException">A field is invalid.</exception>
    public static SaasAutomationRequest FromFields(PublicFieldReader fields) => new(
        fields.ReadLabel("tenant_id", "The tenant ID"),
        fields.ReadLabel("requested_by", "The requester (default: community)", "community"),
        fields.ReadLabel("automation_scope", "A label that describes what the automated checks cover (default: trial-to-paid-customer-scale)", "trial-to-paid-customer-scale"),
        fields.ReadLabel("automation_cadence", "How often the automated checks run (default: daily)", "daily"),
        fields.ReadLabels("required_checks", "The required checks (default: all seven)", SaasContractBuilder.Checks),
        [.. StatusFields.Select(f => KeyValuePair.Create(f, fields.ReadExactChoice(f, StatusDescription, "unknown", StatusValues.AsSpan())))],
        fields.ReadLabels("blockers", BlockersDescription));
}
