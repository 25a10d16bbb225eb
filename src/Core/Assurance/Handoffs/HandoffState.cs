using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>An accepted handoff: a set of operating checks that run on a schedule (<c>POST /api/v1/handoffs</c>).</summary>
/// <param name="AcceptedBy">The operator on whose behalf the checks run.</param>
/// <param name="AcceptedByOwner">If a service account accepted the handoff, the account's owner.</param>
/// <param name="EndedAt">When the handoff was withdrawn; null while it is active.</param>
public sealed record HandoffState(
    string HandoffId,
    string TenantId,
    string WorkerMode,
    string DeploymentEnvironment,
    int IntervalMinutes,
    string AcceptedBy,
    string? AcceptedByOwner,
    DateTimeOffset CreatedAt,
    DateTimeOffset? EndedAt,
    ImmutableArray<HandoffCheck> Checks)
{
    /// <summary>The request's remaining fields; empty for handoffs from the first release.</summary>
    public HandoffTerms Terms { get; init; } = new();
}

/// <summary>A recurring check.</summary>
/// <param name="Name">The worker target.</param>
/// <param name="Status"><c>planned</c> (no result yet), <c>ready</c> or <c>blocked</c>.</param>
/// <param name="LastSessionId">The ID of the check's last run, which holds its evidence; null in dry-run mode.</param>
/// <param name="Detail">The reason the check is not ready.</param>
/// <param name="Differences">For a shadow run, the ways in which a live run would have differed.</param>
public sealed record HandoffCheck(
    string Name, string Status, string? Detail, long? LastSessionId, DateTimeOffset? LastRunAt, DateTimeOffset? NextRunAt,
    ImmutableArray<string> Differences)
{
    /// <summary>The evidence for the status; null before the first run and for runs from the first release.</summary>
    public CheckEvidence? Evidence { get; init; }

    /// <summary>Whether a run of the check has started and has no result yet.</summary>
    [JsonIgnore]
    public bool IsRunning => this is { Status: "planned", LastSessionId: not null };
}

/// <summary>The facts on which a check's status is based.</summary>
/// <param name="RunbookId">The check's runbook.</param>
/// <param name="RunbookVersion">The version that was planned; null if the runbook does not exist.</param>
/// <param name="RunbookDigest">The digest of that version.</param>
/// <param name="PolicyRevision">The revision of the policy that was evaluated.</param>
/// <param name="WorkerId">A worker that ran the check or meets its requirements; null if there is none.</param>
public sealed record CheckEvidence(string RunbookId, int? RunbookVersion, string? RunbookDigest, string? PolicyRevision, string? WorkerId);

/// <summary>A handoff as returned by the API.</summary>
/// <param name="HandoffStatus">
/// <c>ready</c> if all checks are ready, <c>blocked</c> if the handoff or any check is blocked, otherwise <c>planned</c>.
/// </param>
public sealed record HandoffView(
    string HandoffId,
    string HandoffStatus,
    string WorkerMode,
    string TenantId,
    string DeploymentEnvironment,
    int IntervalMinutes,
    string AcceptedBy,
    DateTimeOffset CreatedAt,
    DateTimeOffset? EndedAt,
    ImmutableArray<HandoffCheck> Checks)
{
    public string? RequestedBy { get; init; }
    public string? WorkerOwner { get; init; }
    public string? SchedulerRef { get; init; }
    public string? EvidenceSinkRef { get; init; }
    public string? RetryPolicyRef { get; init; }
    public ImmutableArray<string> RequiredChecks { get; init; } = [];
    public ImmutableArray<string> WorkerTargets { get; init; } = [];
    public ImmutableArray<string> Blockers { get; init; } = [];
}

/// <summary>Derives the checks and the status of a handoff. All methods are pure.</summary>
public static class HandoffEvaluator
{
    /// <summary>The modes in which checks can run.</summary>
    public static readonly ImmutableArray<string> Modes = ["dry_run", "shadow", "live"];

    /// <summary>Returns <c>blocked</c> if any check is blocked, <c>ready</c> if all are ready, and <c>planned</c> otherwise.</summary>
    public static string GetOverallStatus(ImmutableArray<HandoffCheck> checks) =>
        checks.Any(c => c.Status == "blocked") ? "blocked" : checks.All(c => c.Status == "ready") ? "ready" : "planned";

    /// <summary>Creates the checks for a new handoff. Requested checks that cannot run are marked as blocked, with the reason.</summary>
    public static ImmutableArray<HandoffCheck> CreateInitialChecks(AcceptHandoff handoff, DateTimeOffset now)
    {
        var terms = handoff.Terms;
        var blockedReason = terms.IsBlocked
            ? "The handoff is blocked" + (terms.Blockers.IsEmpty ? "." : $": {string.Join(", ", terms.Blockers)}.")
            : "This check is required, but it is not listed in the handoff's worker_targets.";
        return
        [
            .. handoff.Targets.Distinct(StringComparer.Ordinal).Select(t => new HandoffCheck(t, "planned", null, null, null, now, [])),
            .. terms.WorkerTargets.Union(terms.RequiredChecks, StringComparer.Ordinal).Except(handoff.Targets, StringComparer.Ordinal)
                .Select(t => new HandoffCheck(t, "blocked", blockedReason, null, null, null, [])),
        ];
    }

    /// <summary>
    /// Sets a check's status after a successful session or a dry run. The check is ready if its runbook exists and a worker can run it.
    /// </summary>
    public static HandoffCheck EvaluateCheck(HandoffCheck check) => check.Evidence switch
    {
        // The first release did not record evidence. Leave the status unchanged until the next run.
        null => check,
        { RunbookVersion: null, RunbookId: var runbook } => check with { Status = "blocked", Detail = $"Runbook {runbook} was not found." },
        { WorkerId: null } => check with { Status = "blocked", Detail = check.Detail ?? "No worker meets the check's requirements." },
        _ => check with { Status = "ready", Detail = null },
    };

    /// <summary>
    /// Returns a check's runbook ID: <c>rb-check-</c> followed by the lowercase target name, with hyphens in place of other characters.
    /// </summary>
    public static string GetRunbookId(string target) =>
        "rb-check-" + string.Concat(target.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'));

    /// <summary>Maps a deployment's environment label to a profile. Unknown labels map to the standard production profile.</summary>
    public static Sessions.EnvironmentProfile GetEnvironmentProfile(string environment) => PublicFieldReader.NormalizeChoice(environment) switch
    {
        "dev" or "development" or "test" or "local" or "dev_flex" => Sessions.EnvironmentProfile.DevFlex,
        "staging" or "stage" or "staging_standard" => Sessions.EnvironmentProfile.StagingStandard,
        "prod_critical" => Sessions.EnvironmentProfile.ProdCritical,
        _ => Sessions.EnvironmentProfile.ProdStandard,
    };

    /// <summary>Converts a handoff to its API form, including its overall status.</summary>
    public static HandoffView ToView(HandoffState state) =>
        new(
            state.HandoffId,
            state.Terms.IsBlocked ? "blocked" : GetOverallStatus(state.Checks),
            state.WorkerMode,
            state.TenantId,
            state.DeploymentEnvironment,
            state.IntervalMinutes,
            state.AcceptedBy,
            state.CreatedAt,
            state.EndedAt,
            state.Checks
        )
        {
            RequestedBy = state.Terms.RequestedBy,
            WorkerOwner = state.Terms.WorkerOwner,
            SchedulerRef = state.Terms.SchedulerRef,
            EvidenceSinkRef = state.Terms.EvidenceSinkRef,
            RetryPolicyRef = state.Terms.RetryPolicyRef,
            RequiredChecks = state.Terms.RequiredChecks,
            WorkerTargets = state.Terms.WorkerTargets,
            Blockers = state.Terms.Blockers,
        };
}
