namespace Cavra.Actors.Assurance;

/// <summary>A validated worker handoff request, read from the fields that <see cref="SaasRequest.Handoff"/> returns.</summary>
/// <param name="WorkerMode"><c>dry_run</c>, <c>shadow</c>, <c>live</c> or <c>unknown</c>.</param>
/// <param name="RequiredChecks">The requested checks. Defaults to the worker targets, or to all checks if neither is specified.</param>
/// <param name="WorkerTargets">The worker targets. Defaults to the required checks.</param>
/// <param name="Blockers">The blockers listed in the request, plus any operating automations whose status is blocked.</param>
/// <param name="HandoffStatus"><c>planned</c>, <c>ready</c>, <c>blocked</c>, <c>requires_private_service</c> or <c>unknown</c>.</param>
public sealed record SaasHandoff(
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
    private const string Checks = "required_checks", Targets = "worker_targets";
    private const string ChecksText = "The checks that must run (default: the checks in worker_targets, or all seven checks if "
        + "worker_targets is empty)";

    /// <summary>The valid values of <c>worker_mode</c>.</summary>
    public static readonly ImmutableArray<string> Modes = ["dry_run", "shadow", "live", "unknown"];

    /// <summary>The valid values of <c>handoff_status</c>.</summary>
    public static readonly ImmutableArray<string> Statuses = ["planned", "ready", "blocked", "requires_private_service", "unknown"];

    /// <summary>Reads and validates a handoff request.</summary>
    /// <param name="tenant">The default tenant, or null if the request must specify one.</param>
    /// <exception cref="ContractViolationException">A field is invalid.</exception>
    public static SaasHandoff Read(PublicFields fields, string? tenant = null)
    {
        var asked = fields.Has(Checks) ? Checks : fields.Has(Targets) ? Targets : null;
        var checks = fields.Labels(asked ?? Checks, ChecksText, SaasContract.Checks);
        fields.Know("automation_scope", "automation_cadence", "interval_minutes");
        return new(
            fields.Label("tenant_id", tenant is null ? "The tenant ID" : "A label for the tenant (default: the token's tenant)", tenant),
            fields.Label("requested_by", "The requester (default: community)", "community"),
            fields.Label("deployment_environment", "The deployment environment (default: production)", "production"),
            fields.Exactly("worker_mode", "The worker mode (default: dry_run)", "dry_run", Modes.AsSpan()),
            fields.Labels(Checks, ChecksText, checks),
            fields.Labels(Targets, "The checks that workers will run (default: the same as required_checks)", checks),
            fields.Exactly("handoff_status", "The handoff status (default: requires_private_service)", "requires_private_service", Statuses.AsSpan()),
            fields.Label("scheduler_ref", "A label that identifies the scheduler", "scheduler-pending"),
            fields.Label("evidence_sink_ref", "A label that identifies where evidence is stored", "evidence-sink-pending"),
            fields.Label("retry_policy_ref", "A label that identifies the retry policy", "retry-policy-pending"),
            fields.Label("worker_owner", "The owner of the workers", "operations-owner"),
            [
                .. fields.Labels("blockers", SaasAutomation.BlockersText),
                .. SaasAutomation.Blocked(fields, checks).Select(status => $"{status} is blocked"),
            ]
        );
    }

    /// <summary>Whether a blocked status or any blocker prevents the handoff from running live.</summary>
    public bool IsBlocked => HandoffStatus == "blocked" || !Blockers.IsEmpty;
}

/// <summary>A validated operating automation request, read from the fields that <see cref="SaasRequest.Automation"/> returns.</summary>
/// <param name="Statuses">The eight <c>*_status</c> fields by name, in the contract's order.</param>
public sealed record SaasAutomation(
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

    internal const string BlockersText = "Issues that block the request";
    private const string StatusText = "The readiness status";

    /// <summary>The valid values of the status fields.</summary>
    public static readonly ImmutableArray<string> StatusWords = ["ready", "scheduled", "enabled", "automated", "blocked", "unknown"];

    /// <summary>Returns the status fields that mark the overall automation, or one of the given checks, as blocked.</summary>
    /// <exception cref="ContractViolationException">A status field has an invalid value.</exception>
    public static IEnumerable<string> Blocked(PublicFields fields, ImmutableArray<string> checks) =>
        StatusFields
            .Where(field => fields.Exactly(field, StatusText, "unknown", StatusWords.AsSpan()) == "blocked")
            .Where(field => field == "automation_status"
                || checks.Any(check => check.StartsWith(field[..^"_status".Length], StringComparison.Ordinal)));

    /// <summary>Reads and validates an operating automation request.</summary>
    /// <exception cref="ContractViolationException">A field is invalid.</exception>
    public static SaasAutomation Read(PublicFields fields) => new(
        fields.Label("tenant_id", "The tenant ID"),
        fields.Label("requested_by", "The requester (default: community)", "community"),
        fields.Label("automation_scope", "The automation scope (default: trial-to-paid-customer-scale)", "trial-to-paid-customer-scale"),
        fields.Label("automation_cadence", "The automation cadence (default: daily)", "daily"),
        fields.Labels("required_checks", "The required checks (default: all seven)", SaasContract.Checks),
        [.. StatusFields.Select(f => KeyValuePair.Create(f, fields.Exactly(f, StatusText, "unknown", StatusWords.AsSpan())))],
        fields.Labels("blockers", BlockersText));
}
