using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Applies the voting rules that need data outside the run: service account tokens and break-glass access.</summary>
public sealed class VoteAuthorizer(
    IGrainFactory grains, ServiceAccountAuthorizer accounts, SecondIdentityGuard identities, SinglePersonMode singlePerson, VoteWithdrawer votes,
    IRegistryDirectory<BuiltInUser> users, IRestoreHold restore)
{
    /// <summary>
    /// Returns the vote to send to the run. An admin votes under the ticket's active break-glass grant. An admin who is also an approver votes as an
    /// approver, unless the vote names the admin role.
    /// </summary>
    public async Task<EditResult<DecideStep>> AuthorizeVoteAsync(DecideStep vote, SessionView session)
    {
        var actor = vote.Actor;
        // A vote in Slack needs no sign-in, and relies on the roles of the restored account.
        var usesBuiltInAccount = actor.EmergencyLogin is null && users.Find(actor.Tenant, actor.Person) is not null;
        if (usesBuiltInAccount && await restore.CheckAsync(CancellationToken.None) is { } held)
            return new(null, held);
        if (accounts.HasCreatedTokenFor(actor, session.RequestedBy, session.CreatedAt))
            return EditResult<DecideStep>.FromRefusal(ApiError.SelfApproval,
                $"You created a token for {session.RequestedBy}, so you cannot approve or reject its runs.");
        if (vote.Approved && await identities.CheckLatestAsync(actor, session.RequestedByOwner ?? session.RequestedBy) is { } refusal)
            return new(null, refusal);
        await votes.WithdrawAsync(actor.Tenant, session.Approvals);
        if (!actor.HasRole(Roles.Admin) || (actor.HasRole(Roles.Approver) && vote.ApproverRole != Roles.Admin)) return new(vote);

        var grant = await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).FindActiveGrantIdAsync(session.TicketId);
        if (grant is not null) return new(vote with { BreakGlass = grant });
        return actor.HasRole(Roles.Approver)
            ? new(vote)
            : EditResult<DecideStep>.FromRefusal(
                ApiError.Forbidden, $"Admins can approve or reject only during break-glass access, which is not active for {session.TicketId}.");
    }

    /// <summary>Returns the error code that a vote by the actor would get, or null if the actor may vote.</summary>
    public async Task<string?> GetVoteErrorCodeAsync(ApprovalItem item, Actor actor)
    {
        if (item.State.IsOpen() && await singlePerson.IsOwnerAsync(actor)) return null;
        var errorCode = ApprovalEligibilityEvaluator.GetVoteError(item, actor);
        var mayBreakGlass = ApiError.IsAnyOf(errorCode, ApiError.Forbidden, ApiError.NotEligible) && actor.HasRole(Roles.Admin)
            && !ApprovalEligibilityEvaluator.IsRequester(item, actor) && !ApprovalEligibilityEvaluator.HasSuppliedValue(item, actor.Subject);
        if (mayBreakGlass && await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).FindActiveGrantIdAsync(item.TicketId) is not null)
            errorCode = null;
        if (identities.Check(actor, item.RequestedByOwner ?? item.RequestedBy) is not null) errorCode ??= ApiError.SelfApproval;
        return errorCode ?? (accounts.HasCreatedTokenFor(actor, item.RequestedBy, item.RequestedAt) ? ApiError.SelfApproval : null);
    }
}
