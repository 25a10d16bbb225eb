namespace Cavra.Actors.Approvals;

/// <summary>What says who may decide an approval, as it is stored and as it is shown.</summary>
public interface IApproval
{
    /// <summary>Where it stands.</summary>
    ApprovalState State { get; }

    /// <summary>Who must agree, e.g. <c>1 of approver</c>.</summary>
    string Quorum { get; }

    /// <summary>Who started the session.</summary>
    string RequestedBy { get; }

    /// <summary>For a service account that started the session, the person that owns it.</summary>
    string? RequestedByOwner { get; }

    /// <summary>People who cannot approve because a covered step depends on their answer. Default: nobody.</summary>
    ImmutableArray<string> ValuesSuppliedBy { get; }

    /// <summary>Votes so far, in order.</summary>
    ImmutableArray<ApprovalVote> Votes { get; }
}
