namespace Cavra.Actors.Approvals;

/// <summary>
/// A request for human approval, keyed by approval ID and persisted as a versioned row. The grain never awaits the session: it sends a
/// one-way notification, and the session then reads the task.
/// </summary>
[Alias("cavra.IApprovalTask")]
public interface IApprovalTask : IGrainWithStringKey
{
    /// <summary>Opens the task and returns it. Repeating the same request has no effect.</summary>
    [Alias("Open")]
    Task<Approval> OpenApprovalAsync(ApprovalRequest request);

    /// <summary>Records a vote and evaluates the quorum. A task is decided only once.</summary>
    [Alias("Vote")]
    Task<ApprovalReply> CastVoteAsync(ApprovalBallot ballot);

    /// <summary>Voids an undecided task because its session ended or the covered steps changed. Idempotent.</summary>
    [Alias("Void")]
    Task<Approval?> VoidApprovalAsync(string reason);

    /// <summary>Returns the task, or null if it was never opened.</summary>
    [Alias("View"), AlwaysInterleave]
    Task<Approval?> GetApprovalAsync();
}
