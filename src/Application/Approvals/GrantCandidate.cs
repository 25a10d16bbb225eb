using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Approvals;

/// <summary>How a standing approval fits a new run.</summary>
/// <param name="Mismatch">Why it fits on no host, or null.</param>
/// <param name="Preapproved">The run as it is planned under a grant.</param>
internal sealed record GrantCandidate(Grant Grant, string? Mismatch, PlanReply Preapproved)
{
    /// <summary>For a grant with open inputs, the run's plan with their placeholders. Otherwise null.</summary>
    public PlanReply? General { get; init; }

    /// <summary>The targets that it was not approved for.</summary>
    public ImmutableArray<string> Unapproved { get; init; } = [];

    public ImmutableArray<string> Suspended { get; init; } = [];

    /// <summary>Why the run needs more than its approvers gave, which can depend on the number of hosts.</summary>
    public string? StricterPolicy { get; init; }

    public ImmutableArray<string> Uncovered => [.. Unapproved.Union(Suspended, StringComparer.Ordinal)];

    /// <summary>A suspension is not included, because it can end while the run waits.</summary>
    public string? Problem => Mismatch ?? StricterPolicy
        ?? (Unapproved.IsEmpty ? null : $"These targets are new or have changed: {GrantedHosts.FormatNames(Unapproved)}.");

    public bool IsCovering => Problem is null && Suspended.IsEmpty;

    /// <summary>Returns whether a run that started now would need no approval.</summary>
    public bool ApprovesAt(DateTimeOffset now) =>
        IsCovering && Grant.IsInForce(now) && Grant.GetUses(now).Recent.Length < Grant.Scope.Runs!.MaxRuns;

    public GrantMatch ToMatch(SessionPlan plan)
    {
        var targets = GrantBinding.ListAllTargets(Preapproved.Plan!);
        return new(Grant.GrantId, Problem)
        {
            DefinitionDigest = Grant.Scope.Runs!.Bounds is null ? null : Preapproved.Definition?.Digest,
            Additions = StricterPolicy is null && !Unapproved.IsEmpty ? GrantedHosts.ListCommands(General ?? Preapproved) : default,
            Targets = targets.SequenceEqual(GrantBinding.ListAllTargets(plan)) ? default : targets,
        };
    }
}
