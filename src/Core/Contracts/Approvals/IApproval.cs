namespace Cavra.Actors.Approvals;

/// <summary>The fields that determine who may vote on an approval, shared by its stored and API forms.</summary>
public interface IApproval
{
    /// <summary>The current state of the approval.</summary>
    ApprovalState State { get; }

    /// <summary>The required approvers, such as <c>1 of approver</c>.</summary>
    string Quorum { get; }

    /// <summary>The user who started the run.</summary>
    string RequestedBy { get; }

    /// <summary>If a service account started the run, the account's owner.</summary>
    string? RequestedByOwner { get; }

    /// <summary>Users who cannot approve because a step depends on their answer or value. Default: none.</summary>
    ImmutableArray<string> ValuesSuppliedBy { get; }

    /// <summary>The votes cast so far, oldest first.</summary>
    ImmutableArray<ApprovalVote> Votes { get; }
}
