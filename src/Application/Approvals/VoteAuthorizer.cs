using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Applies the voting rules that need data outside the run: service account tokens and break-glass access.</summary>
public sealed class VoteAuthorizer(IGrainFactory grains, AccountLimits accounts)
{
    /// <summary>
    /// Returns the vote to send to the run. An admin votes under the ticket's active break-glass grant. An admin who is also an approver votes as an
    /// approver, unless the vote names the admin role.
    /// </summary>
    public async Task<Edit<DecideStep>> AuthorizeAsync(DecideStep vote, SessionView run)
    {
        var actor = vote.Actor;
        if (accounts.HasSeenTokenFor(actor, run.RequestedBy, run.CreatedAt))
            return Edit<DecideStep>.Refused(ApiError.SelfApproval,
                $"You created a token for {run.RequestedBy}, so you cannot approve or reject its runs.");
        if (!actor.Holds(Roles.Admin) || (actor.Holds(Roles.Approver) && vote.ApproverRole != Roles.Admin)) return new(vote);

        var grant = await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).ActiveFor(run.TicketId);
        if (grant is not null) return new(vote with { BreakGlass = grant });
        return actor.Holds(Roles.Approver)
            ? new(vote)
            : Edit<DecideStep>.Refused(
                ApiError.Forbidden, $"Admins can approve or reject only during break-glass access, which is not active for {run.TicketId}.");
    }

    /// <summary>Returns the error code that a vote by the actor would get, or null if the actor may vote.</summary>
    public async Task<string?> FindObstacleAsync(ApprovalItem item, Actor actor)
    {
        var obstacle = Eligibility.Obstacle(item, actor);
        var mayBreakGlass = ApiError.IsAnyOf(obstacle, ApiError.Forbidden, ApiError.NotEligible) && actor.Holds(Roles.Admin)
            && !Eligibility.IsRequester(item, actor) && !Eligibility.HasSuppliedValue(item, actor.Subject);
        if (mayBreakGlass && await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).ActiveFor(item.TicketId) is not null) obstacle = null;
        return obstacle ?? (accounts.HasSeenTokenFor(actor, item.RequestedBy, item.RequestedAt) ? ApiError.SelfApproval : null);
    }
}
