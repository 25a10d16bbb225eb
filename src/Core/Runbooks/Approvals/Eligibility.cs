using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Approvals;

/// <summary>
/// Determines who can vote on an approval. The approval task validates votes with these rules, and the inbox uses them to show whose vote
/// would count.
/// </summary>
public static class Eligibility
{
    /// <summary>Returns the error that would reject the actor's vote to approve, or null if the vote would count.</summary>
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

    /// <summary>Returns whether the actor, or the person who owns the actor account, started the session.</summary>
    public static bool IsRequester(IApproval approval, Actor actor) =>
        actor.Person == Requester(approval) || actor.Person == approval.RequestedBy || actor.Subject == approval.RequestedBy;

    /// <summary>
    /// Returns whether a step that the approval covers depends on the person's answer. The session rejects that person's approval, even
    /// under break-glass.
    /// </summary>
    public static bool HasSuppliedValue(IApproval approval, string person) =>
        !approval.ValuesSuppliedBy.IsDefault && approval.ValuesSuppliedBy.Contains(person);

    /// <summary>Returns whether this person has already voted through any of their accounts.</summary>
    public static bool HasVoted(IApproval approval, Actor actor) =>
        approval.Votes.Any(v => (v.Owner ?? v.By) == actor.Person || v.By == actor.Subject);

    /// <summary>
    /// Returns whether the actor's vote would count. The voter must have a role that the quorum names. A vote to approve must also advance
    /// the quorum. A vote to reject need not, because it ends the approval.
    /// </summary>
    public static bool Counts(IApproval approval, Actor actor, bool isInFavour)
    {
        var voter = new Subject(actor.Subject, actor.Roles) { Owner = actor.Owner };
        return QuorumExpression.TryParse(approval.Quorum, out var quorum, out _)
            && (isInFavour ? QuorumJudge.Advances(quorum, InFavour(approval), voter, Requester(approval)) : QuorumJudge.Counts(quorum, voter));
    }

    public static bool IsMet(IApproval approval) =>
        QuorumJudge.IsMet(QuorumExpression.Parse(approval.Quorum), InFavour(approval), Requester(approval));

    /// <summary>Describes the progress toward the quorum in human-readable text.</summary>
    public static string Progress(IApproval approval) =>
        QuorumJudge.Progress(QuorumExpression.Parse(approval.Quorum), InFavour(approval), Requester(approval));

    /// <summary>Returns the people whose vote could still advance the quorum.</summary>
    public static ImmutableArray<string> MayDecide(IApproval approval, ImmutableArray<Subject> people) =>
        QuorumExpression.TryParse(approval.Quorum, out var quorum, out _)
            ? [.. QuorumJudge.Eligible(quorum, people, Requester(approval))
                .Except(approval.Votes.Select(v => v.By)).Where(person => !HasSuppliedValue(approval, person))]
            : [];

    private static string Requester(IApproval approval) => approval.RequestedByOwner ?? approval.RequestedBy;

    private static Subject[] InFavour(IApproval approval) =>
        [.. approval.Votes.Where(v => v.Approved).Select(v => new Subject(v.By, v.Held) { Owner = v.Owner })];
}
