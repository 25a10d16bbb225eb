using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>What the check needs to know about a run's progress. Steps are identified by their number.</summary>
public interface IRunProgress
{
    /// <summary>Returns whether the step is still waiting to run.</summary>
    bool IsAhead(int step);

    /// <summary>Returns whether any attempt of the step was sent to a worker.</summary>
    bool WasDispatched(int step);

    /// <summary>Returns whether the step has received values from earlier steps.</summary>
    bool IsFilled(int step);

    /// <summary>Returns the names of the hosts that the step's next command, or its rollback, connects to.</summary>
    ImmutableArray<string> GetPendingHosts(int step, bool isRollback);

    /// <summary>Returns the quorums of the approvals that people have given for the step's current attempt.</summary>
    IEnumerable<string> GetGrantedQuorums(int step);
}

/// <summary>Everything that is known about a run when one of its steps is about to start.</summary>
public sealed record StepCheckRequest
{
    /// <summary>The plan, with the values from earlier steps substituted.</summary>
    public required SessionPlan Plan { get; init; }

    public required IRunProgress Progress { get; init; }

    /// <summary>The active policy.</summary>
    public required PolicyData Policy { get; init; }

    /// <summary>The folders of the plan's steps, by digest.</summary>
    public IReadOnlyDictionary<string, FolderIndex>? Folders { get; init; }

    /// <summary>The current inventory, or null to trust the plan's copy.</summary>
    public TargetInventory? Inventory { get; init; }

    /// <summary>Returns whether a credential has a value in the plan's environment. Null to trust the plan.</summary>
    public Func<string, bool>? HasCredential { get; init; }

    /// <summary>
    /// Builds the requester, the ticket, the current time and the host labels that the run was planned with. Most policies need none of them.
    /// </summary>
    public required Func<ChangeRequest> BuildChange { get; init; }

    /// <summary>When the run was planned.</summary>
    public required DateTimeOffset PlannedAt { get; init; }

    /// <summary>Whether the change record, the runbook's owner and break-glass access have been looked up.</summary>
    public bool HasLookup { get; init; }

    // Compare by prefix: with an external evaluator the revision names both policies, and only the built-in one is available here.
    internal bool HasPolicyChanged => !Plan.PolicyRevision.StartsWith(Policy.DecisionRevision, StringComparison.Ordinal);
}
