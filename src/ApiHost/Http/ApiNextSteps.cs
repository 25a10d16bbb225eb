using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Wire;
using static Cavra.Actors.Wire.ApiError;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>What a program can do after a refusal: the request for an HTTP client, and the tool for an AI agent.</summary>
internal static class ApiNextSteps
{
    private static readonly (ApiError[] Codes, string? Http, string? Mcp)[] Entries =
    [
        ([Forbidden, RoleNotHeld], "GET /api/v1/me lists your roles.", "Ask a person to do this."),
        ([RunbookNotFound, RunbookNotDerivable, RunbookRetired], "Set 'runbook_id' to a runbook from GET /api/v1/runbooks.", "Choose a runbook with find_runbooks."),
        ([AccessDenied], "GET /api/v1/access lists each group's access.", "Ask a member of that group, or ask an admin for access."),
        ([SecondAdminRequired], "Another admin, or a sole owner, can accept 'proposal_id' with POST /api/v1/target-proposals/{id}/accept.", null),
        ([InputsInvalid], "Correct 'inputs'. GET /api/v1/runbooks/{id} describes them.", "Correct 'inputs'. read_runbook describes them."),
        (
            [EnvironmentNotAllowed, EnvironmentProfileNotDerivable],
            "Set 'environment' to one of the environments that 'detail' names.",
            "Set 'environment' to one of the environments that 'why' names."
        ),
        ([HostsInvalid], "Choose hosts of this environment from GET /api/v1/hosts.", "Choose hosts of this environment with list_hosts."),
        ([KubeClusterInvalid], "Choose a cluster of this environment from GET /api/v1/kube-clusters.", "Choose a cluster with list_kube_clusters."),
        ([DatabaseInvalid, DatabaseForbidden], "See the databases and their groups at GET /api/v1/databases.", "See the databases and their groups with list_databases."),
        ([TargetInvalid], "Name a target of this environment with 'hosts', 'cluster', 'database' or 'target'.", "Choose a target of this environment."),
        ([UnknownCredential, CredentialScope], "An admin can store the value with PUT /api/v1/credentials/{id}.", "Ask an admin to store the credential."),
        ([PolicyDenied], "An admin can read the rules with GET /api/v1/policy.", "Use another command, or ask an admin to change the policy."),
        ([ValidationModeNotAllowed], "Omit 'validation_mode'.", null),
        ([EmergencyRefused], "Omit 'emergency'.", null),
        ([TicketBusy, ScheduleRunning], "Follow the run in 'session_id' with GET /api/v1/executions/{id}.", "Follow the run in 'run' with get_run."),
        (
            [NotPaused, AlreadyEnded, NothingToRetry, NothingToRollBack, RollbackRunning, QuestionOpen, NoQuestion],
            "Read the run's state with GET /api/v1/executions/{id}.",
            "Read the run's state with get_run."
        ),
        ([NotAwaitingApproval, ApprovalExpired, DigestMismatch, AlreadyDecided], "GET /api/v1/approvals lists the open requests.", null),
        ([InvestigationClosed], "Open a new one with POST /api/v1/investigations.", null),
        ([IdempotencyKeyReused], "Send a new Idempotency-Key header.", null),
        ([WorkerPolicyDenied, QueueFull], "GET /api/v1/workers lists the workers.", null),
    ];

    public static string? ForHttp(Refusal refusal) =>
        refusal.Code == PolicyDenied && !refusal.Rules.IsDefault && refusal.Rules.Any(rule => rule.Id == PolicyEvaluator.AllowListRule)
            ? "An admin can send 'runbook_id' or 'command' to POST /api/v1/policy/suggest, and its 'data' to POST /api/v1/policy/proposals."
            : Array.Find(Entries, entry => IsAnyOf(refusal.Code, entry.Codes)).Http;

    public static string? ForMcp(string? code) => Array.Find(Entries, entry => IsAnyOf(code, entry.Codes)).Mcp;
}
