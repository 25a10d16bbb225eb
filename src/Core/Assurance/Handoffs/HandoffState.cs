using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>An accepted handoff: operating checks that run on a schedule (<c>POST /api/v1/handoffs</c>).</summary>
/// <param name="AcceptedBy">The operator in whose name checks run.</param>
/// <param name="AcceptedByOwner">For a service account, the person that owns it.</param>
/// <param name="EndedAt">When it was withdrawn; null while it is in force.</param>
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
    /// <summary>What else the request said; empty for handoffs of the first release.</summary>
    public HandoffTerms Terms { get; init; } = new();
}

/// <summary>One recurring check.</summary>
/// <param name="Name">The worker target.</param>
/// <param name="Status">planned (not known yet), ready or blocked.</param>
/// <param name="LastSessionId">The session of its last run, which holds its evidence; null in dry runs.</param>
/// <param name="Detail">Why it is not ready.</param>
/// <param name="Differences">Shadow runs: what a live run would have met that this one did not.</param>
public sealed record HandoffCheck(
    string Name, string Status, string? Detail, long? LastSessionId, DateTimeOffset? LastRunAt, DateTimeOffset? NextRunAt,
    ImmutableArray<string> Differences)
{
    /// <summary>What the status rests on; null before the first run, and for runs of the first release.</summary>
    public CheckEvidence? Evidence { get; init; }

    /// <summary>Whether a session of it began whose end is not known yet.</summary>
    [JsonIgnore]
    public bool IsRunning => this is { Status: "planned", LastSessionId: not null };
}

/// <summary>What was looked at for a check.</summary>
/// <param name="RunbookId">The check's own runbook.</param>
/// <param name="RunbookVersion">The version that was planned; null when there is no such runbook.</param>
/// <param name="RunbookDigest">Digest of that version.</param>
/// <param name="PolicyRevision">The policy that judged it.</param>
/// <param name="WorkerId">A worker that offers what the check needs, or ran it; null when there is none.</param>
public sealed record CheckEvidence(string RunbookId, int? RunbookVersion, string? RunbookDigest, string? PolicyRevision, string? WorkerId);

/// <summary>A handoff as the API shows it.</summary>
/// <param name="HandoffStatus">ready when every check is, blocked when one is or the handoff itself, else planned.</param>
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
#pragma warning disable CS1591 // As in HandoffTerms.
    public string? RequestedBy { get; init; }
    public string? WorkerOwner { get; init; }
    public string? SchedulerRef { get; init; }
    public string? EvidenceSinkRef { get; init; }
    public string? RetryPolicyRef { get; init; }
    public ImmutableArray<string> RequiredChecks { get; init; } = [];
    public ImmutableArray<string> WorkerTargets { get; init; } = [];
    public ImmutableArray<string> Blockers { get; init; } = [];
#pragma warning restore CS1591
}

/// <summary>Rules of handoffs. Pure.</summary>
public static class HandoffRules
{
    /// <summary>Modes in which checks can run.</summary>
    public static readonly ImmutableArray<string> Modes = ["dry_run", "shadow", "live"];

    /// <summary>A handoff's status, from those of its checks.</summary>
    public static string Status(ImmutableArray<HandoffCheck> checks) =>
        checks.Any(c => c.Status == "blocked") ? "blocked" : checks.All(c => c.Status == "ready") ? "ready" : "planned";

    /// <summary>The checks of a handoff that begins: those that run, and those that were asked for and may not, with the reason.</summary>
    public static ImmutableArray<HandoffCheck> Begin(AcceptHandoff handoff, DateTimeOffset now)
    {
        var terms = handoff.Terms ?? new();
        var because = terms.IsBlocked
            ? "The handoff is blocked" + (terms.Blockers.IsEmpty ? "." : $": {string.Join(", ", terms.Blockers)}.")
            : "This check is required, but it is not listed in the handoff's worker_targets.";
        return
        [
            .. handoff.Targets.Distinct(StringComparer.Ordinal).Select(t => new HandoffCheck(t, "planned", null, null, null, now, [])),
            .. terms.WorkerTargets.Union(terms.RequiredChecks, StringComparer.Ordinal).Except(handoff.Targets, StringComparer.Ordinal)
                .Select(t => new HandoffCheck(t, "blocked", because, null, null, null, [])),
        ];
    }

    /// <summary>A check after its session ended well, or was judged in a dry run: ready when its own runbook and a worker for it exist.</summary>
    public static HandoffCheck Judge(HandoffCheck check) => check.Evidence switch
    {
        // Begun by the first release, which did not note what it looked at: the next run says it.
        null => check,
        { RunbookVersion: null, RunbookId: var runbook } => check with { Status = "blocked", Detail = $"Runbook {runbook} was not found." },
        { WorkerId: null } => check with { Status = "blocked", Detail = check.Detail ?? "No worker meets the check's requirements." },
        _ => check with { Status = "ready", Detail = null },
    };

    /// <summary>The runbook of a check: <c>rb-check-</c> and the target's name with dashes.</summary>
    public static string RunbookFor(string target) =>
        "rb-check-" + string.Concat(target.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'));

    /// <summary>The profile that a deployment's label stands for; the strict one when it says nothing that is known.</summary>
    public static Sessions.EnvironmentProfile ProfileFor(string environment) => PublicFields.Word(environment) switch
    {
        "dev" or "development" or "test" or "local" or "dev_flex" => Sessions.EnvironmentProfile.DevFlex,
        "staging" or "stage" or "staging_standard" => Sessions.EnvironmentProfile.StagingStandard,
        "prod_critical" => Sessions.EnvironmentProfile.ProdCritical,
        _ => Sessions.EnvironmentProfile.ProdStandard,
    };

    /// <summary>The handoff with its status.</summary>
    public static HandoffView View(HandoffState state) =>
        new(
            state.HandoffId,
            state.Terms.IsBlocked ? "blocked" : Status(state.Checks),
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
