using System.Text.Json.Nodes;

namespace Cavra.Actors.Assurance;

/// <summary>
/// Builds the documents of the public SaaS contract: request/response pairs that describe what a private service would do. Nothing is
/// executed or stored. The API and the CLI return the same documents.
/// </summary>
public static class SaasContractBuilder
{
    /// <summary>The names of the contract's operations.</summary>
    public const string HandoffOperation = "saas_operating_automation_worker_handoff", AutomationOperation = "saas_operating_automation";

    /// <summary>The operating checks, in the contract's order.</summary>
    public static readonly ImmutableArray<string> Checks =
    [
        "billing_monitoring",
        "license_telemetry_sync",
        "support_followup",
        "customer_success_review",
        "dashboard_refresh",
        "escalation_drill",
        "closeout_retry",
    ];

    /// <summary>Builds the response for <c>GET /saas/control-plane/contract</c>.</summary>
    public static JsonObject BuildContractDescription() =>
        new()
        {
            ["schema_version"] = "cavra.saas_control_plane.contract.v1",
            ["product"] = AssuranceNames.Product,
            ["public_repository_boundary"] = new JsonObject
            {
                ["contains_saas_backend"] = false,
                ["contains_license_service"] = false,
                ["contains_customer_records"] = false,
                ["purpose"] = "Describes the public request and response formats. A separate, private service performs the requested operations.",
            },
            ["operations"] = new JsonArray(
                DescribeOperation(
                    AutomationOperation,
                    "the tenant, the scope, how often to run, and the required checks",
                    "the readiness of each automated check, any blocking issues, and the required private modules"
                ),
                DescribeOperation(
                    HandoffOperation,
                    "tenant, worker mode, required checks and worker targets",
                    "the handoff status, scheduler, evidence store, retry policy and required private modules"
                )
            ),
        };

    /// <summary>Builds the request/response pair for a worker handoff.</summary>
    /// <param name="correlationId">An ID from <see cref="CreateCorrelationId"/>.</param>
    /// <exception cref="ContractViolationException">A field name or value looks like a secret.</exception>
    public static JsonObject BuildWorkerHandoff(SaasHandoffRequest handoff, string correlationId) =>
        BuildRequestResponsePair(
            HandoffOperation,
            handoff.TenantId,
            handoff.RequestedBy,
            correlationId,
            new JsonObject
            {
                ["deployment_environment"] = handoff.DeploymentEnvironment,
                ["worker_mode"] = handoff.WorkerMode,
                ["required_checks"] = ToJsonArray(handoff.RequiredChecks),
                ["worker_targets"] = ToJsonArray(handoff.WorkerTargets),
                ["handoff_boundary"] = "public request shape only; SaaS automation worker execution is private",
            },
            "A worker handoff requires a separate, private service that looks up the tenant, registers the workers and runs the checks.",
            new JsonObject
            {
                ["tenant_id"] = handoff.TenantId,
                ["handoff_status"] = handoff.HandoffStatus,
                ["deployment_environment"] = handoff.DeploymentEnvironment,
                ["scheduler_ref"] = handoff.SchedulerRef,
                ["evidence_sink_ref"] = handoff.EvidenceSinkRef,
                ["retry_policy_ref"] = handoff.RetryPolicyRef,
                ["worker_owner"] = handoff.WorkerOwner,
                ["worker_mode"] = handoff.WorkerMode,
                ["required_checks"] = ToJsonArray(handoff.RequiredChecks),
                ["worker_targets"] = ToJsonArray(handoff.WorkerTargets),
                ["blockers"] = ToJsonArray(handoff.Blockers),
                ["private_validation_required"] = true,
                ["boundary"] =
                    "this API does not include schedulers, workers, connectors, retries, evidence storage or customer data; a separate, private service handles them",
            },
            handoff.RequiredChecks,
            "To start running the checks on their schedule, accept the handoff with POST /api/v1/handoffs."
        );

    /// <summary>Builds the request/response pair for operating automation.</summary>
    /// <param name="correlationId">An ID from <see cref="CreateCorrelationId"/>.</param>
    /// <exception cref="ContractViolationException">A field name or value looks like a secret.</exception>
    public static JsonObject BuildOperatingAutomation(SaasAutomationRequest automation, string correlationId)
    {
        var summary = new JsonObject { ["tenant_id"] = automation.TenantId };
        foreach (var (name, status) in automation.Statuses)
            summary[name] = status;
        summary["automation_scope"] = automation.AutomationScope;
        summary["automation_cadence"] = automation.AutomationCadence;
        summary["required_checks"] = ToJsonArray(automation.RequiredChecks);
        summary["blockers"] = ToJsonArray(automation.Blockers);
        summary["private_validation_required"] = true;
        summary["automation_boundary"] =
            "a separate, private service handles billing, telemetry, support, customer success, dashboards, drills and retries";
        return BuildRequestResponsePair(
            AutomationOperation,
            automation.TenantId,
            automation.RequestedBy,
            correlationId,
            new JsonObject
            {
                ["automation_scope"] = automation.AutomationScope,
                ["automation_cadence"] = automation.AutomationCadence,
                ["required_checks"] = ToJsonArray(automation.RequiredChecks),
                ["automation_boundary"] = "this API defines only the public request format; a separate, private service runs the automated operational checks",
            },
            "Automated operational checks require a separate, private service that manages the schedules and the systems being checked.",
            summary,
            automation.RequiredChecks,
            "To hand off the checks to workers, use POST /saas/operating-automation/worker-handoff."
        );
    }

    /// <summary>Creates the ID shared by a request and its response: <c>saas-</c> followed by 12 hex digits.</summary>
    /// <param name="randomBytes">At least 6 random bytes.</param>
    public static string CreateCorrelationId(ReadOnlySpan<byte> randomBytes) => "saas-" + Convert.ToHexStringLower(randomBytes[..6]);

    private static JsonObject BuildRequestResponsePair(
        string operation,
        string tenant,
        string requestedBy,
        string correlationId,
        JsonObject payload,
        string message,
        JsonObject summary,
        ImmutableArray<string> checks,
        string nextStep
    )
    {
        var pair = new JsonObject
        {
            ["request"] = new JsonObject
            {
                ["schema_version"] = "cavra.saas_control_plane.request.v1",
                ["operation"] = operation,
                ["tenant_id"] = tenant,
                ["requested_by"] = requestedBy,
                ["correlation_id"] = correlationId,
                ["private_implementation_required"] = true,
                ["payload"] = payload,
            },
            ["response"] = new JsonObject
            {
                ["schema_version"] = "cavra.saas_control_plane.response.v1",
                ["operation"] = operation,
                ["status"] = "requires_private_service",
                ["message"] = message,
                ["correlation_id"] = correlationId,
                ["private_implementation_required"] = true,
                ["payload"] = new JsonObject
                {
                    ["summary"] = summary,
                    ["private_modules_required"] = ToJsonArray([.. checks.Select(GetPrivateModuleName)]),
                    ["next_step"] = nextStep,
                },
            },
        };
        using var document = JsonDocument.Parse(pair.ToJsonString());
        return SensitiveDataGuard.FindViolationInValue(document.RootElement, SensitiveDataGuard.PayloadPath) is { } problem
            ? throw new ContractViolationException(problem)
            : pair;
    }

    private static string GetPrivateModuleName(string check) =>
        check switch
        {
            "support_followup" => "support follow-up",
            "customer_success_review" => "customer-success review",
            _ => check.Replace('_', ' '),
        };

    private static JsonObject DescribeOperation(string name, string request, string response) =>
        new()
        {
            ["name"] = name,
            ["request"] = request,
            ["response"] = response,
        };

    private static JsonArray ToJsonArray(ImmutableArray<string> values) => new([.. values.Select(t => (JsonNode)JsonValue.Create(t))]);
}
