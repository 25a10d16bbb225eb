namespace Cavra.Actors.Assurance;

/// <summary>A worker handoff, read from <see cref="SaasRequest.Handoff"/> and checked.</summary>
/// <param name="WorkerMode">dry_run, shadow, live or unknown.</param>
/// <param name="RequiredChecks">Those that were asked for: the targets when only they are named, all when nothing is.</param>
/// <param name="WorkerTargets">The same the other way round.</param>
/// <param name="Blockers">What was named, and operating automations whose status is blocked.</param>
/// <param name="HandoffStatus">planned, ready, blocked, requires_private_service or unknown.</param>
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

    /// <summary>What a worker may do.</summary>
    public static readonly ImmutableArray<string> Modes = ["dry_run", "shadow", "live", "unknown"];

    /// <summary>Where a handoff may stand.</summary>
    public static readonly ImmutableArray<string> Statuses = ["planned", "ready", "blocked", "requires_private_service", "unknown"];

    /// <summary>Reads the fields.</summary>
    /// <param name="tenant">The tenant when none is named; null when one must be.</param>
    /// <exception cref="ContractViolationException">One of them is wrong.</exception>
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

    /// <summary>Whether it may not run live: by its status, or because something stands against it.</summary>
    public bool IsBlocked => HandoffStatus == "blocked" || !Blockers.IsEmpty;
}

/// <summary>An operating automation request, read from <see cref="SaasRequest.Automation"/> and checked.</summary>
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
    /// <summary>The fields that say how far each automation is.</summary>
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

    /// <summary>What they may say.</summary>
    public static readonly ImmutableArray<string> StatusWords = ["ready", "scheduled", "enabled", "automated", "blocked", "unknown"];

    /// <summary>The status fields that say that automation as a whole, or one of the checks, is blocked.</summary>
    /// <exception cref="ContractViolationException">One says something else than it may.</exception>
    public static IEnumerable<string> Blocked(PublicFields fields, ImmutableArray<string> checks) =>
        StatusFields
            .Where(field => fields.Exactly(field, StatusText, "unknown", StatusWords.AsSpan()) == "blocked")
            .Where(field => field == "automation_status"
                || checks.Any(check => check.StartsWith(field[..^"_status".Length], StringComparison.Ordinal)));

    /// <summary>Reads the fields.</summary>
    /// <exception cref="ContractViolationException">One of them is wrong.</exception>
    public static SaasAutomation Read(PublicFields fields) => new(
        fields.Label("tenant_id", "The tenant ID"),
        fields.Label("requested_by", "The requester (default: community)", "community"),
        fields.Label("automation_scope", "The automation scope (default: trial-to-paid-customer-scale)", "trial-to-paid-customer-scale"),
        fields.Label("automation_cadence", "The automation cadence (default: daily)", "daily"),
        fields.Labels("required_checks", "The required checks (default: all seven)", SaasContract.Checks),
        [.. StatusFields.Select(f => KeyValuePair.Create(f, fields.Exactly(f, StatusText, "unknown", StatusWords.AsSpan())))],
        fields.Labels("blockers", BlockersText));
}
