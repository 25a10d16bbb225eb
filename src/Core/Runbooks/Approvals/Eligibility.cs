using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Approvals;

/// <summary>Who may decide an approval. The task judges votes by these rules, and the inbox says by them whose vote would count.</summary>
public static class Eligibility
{
    /// <summary>Why a vote of the actor in favour would be refused, as the error's code; null when it would count.</summary>
    public static ApiError? Obstacle(IApproval approval, Actor actor)
    {
        if (approval.State is ApprovalState.Approved or ApprovalState.Rejected) return ApiError.AlreadyDecided;
        if (approval.State == ApprovalState.Expired) return ApiError.ApprovalExpired;
        if (actor.IsProgram) return ApiError.PersonRequired;
        if (!actor.Holds(QuorumJudge.ApproverRole)) return ApiError.Forbidden;
        if (IsRequester(approval, actor) || HasSuppliedValue(approval, actor.Subject)) return ApiError.SelfApproval;
        if (HasVoted(approval, actor)) return ApiError.AlreadyVoted;
        return Counts(approval, actor, isInFavour: true) ? null : ApiError.NotEligible;
    }

    /// <summary>Whether the person behind the actor started the session.</summary>
    public static bool IsRequester(IApproval approval, Actor actor) =>
        actor.Person == Requester(approval) || actor.Person == approval.RequestedBy || actor.Subject == approval.RequestedBy;

    /// <summary>Whether a covered step depends on the person's answer. The session refuses that person's approval, even under break-glass.</summary>
    public static bool HasSuppliedValue(IApproval approval, string person) =>
        !approval.ValuesSuppliedBy.IsDefault && approval.ValuesSuppliedBy.Contains(person);

    /// <summary>Whether the person behind the actor has voted, through whatever account.</summary>
    public static bool HasVoted(IApproval approval, Actor actor) =>
        approval.Votes.Any(v => (v.Owner ?? v.By) == actor.Person || v.By == actor.Subject);

    /// <summary>
    /// Whether the quorum counts a vote. A vote against ends the approval, so it need not bring the quorum nearer; both need a role that the quorum
    /// names.
    /// </summary>
    public static bool Counts(IApproval approval, Actor actor, bool isInFavour)
    {
        var voter = new Subject(actor.Subject, actor.Roles) { Owner = actor.Owner };
        return QuorumExpression.TryParse(approval.Quorum, out var quorum, out _)
            && (isInFavour ? QuorumJudge.Advances(quorum, InFavour(approval), voter, Requester(approval)) : QuorumJudge.Counts(quorum, voter));
    }

    /// <summary>Whether the votes in favour are enough.</summary>
    public static bool IsMet(IApproval approval) =>
        QuorumJudge.IsMet(QuorumExpression.Parse(approval.Quorum), InFavour(approval), Requester(approval));

    /// <summary>How far the quorum is, in plain words.</summary>
    public static string Progress(IApproval approval) =>
        QuorumJudge.Progress(QuorumExpression.Parse(approval.Quorum), InFavour(approval), Requester(approval));

    /// <summary>Whose vote could still bring the quorum nearer.</summary>
    public static ImmutableArray<string> MayDecide(IApproval approval, ImmutableArray<Subject> people) =>
        QuorumExpression.TryParse(approval.Quorum, out var quorum, out _)
            ? [.. QuorumJudge.Eligible(quorum, people, Requester(approval))
                .Except(approval.Votes.Select(v => v.By)).Where(person => !HasSuppliedValue(approval, person))]
            : [];

    private static string Requester(IApproval approval) => approval.RequestedByOwner ?? approval.RequestedBy;

    private static Subject[] InFavour(IApproval approval) =>
        [.. approval.Votes.Where(v => v.Approved).Select(v => new Subject(v.By, v.Held) { Owner = v.Owner })];
}
