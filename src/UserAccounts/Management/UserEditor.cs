using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Registries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.UserAccounts.Management;

/// <summary>Applies an admin's change to a user, or proposes it to a second admin.</summary>
public sealed class UserEditor(
    IRegistryDirectory<BuiltInUser> users, UserChangePlanner planner, SecondAdminRule secondAdmin, UserProposalService proposals, UserWriter writer,
    AccessRevoker revoker, TimeProvider time)
{
    public async Task<EditResult<UserChangeOutcome>> ChangeAsync(ChangeAuthor author, UserChange change, CancellationToken cancellationToken)
    {
        var tenant = author.Actor.Tenant;
        await using var transaction = await writer.BeginAsync(cancellationToken);
        var planned = await planner.PlanAsync(author.Actor, change, cancellationToken);
        if (planned.Item is not { } after) return new(null, planned.Refusal);
        var before = users.Find(tenant, change.Name);
        if (await secondAdmin.AppliesAsync(author.Actor, change.Action, before, after, cancellationToken))
        {
            var proposed = await proposals.ProposeAsync(author, change, before, after, cancellationToken);
            return proposed.Item is null ? new(null, proposed.Refusal) : new(new UserChangeOutcome(null, proposed.Item, []));
        }

        var description = UserChangeDescriber.Describe(change.Action, before, after, change.Reason);
        var entry = author.CreateAuditEntry(time.GetUtcNow(), UserWriter.GetAuditAction(change.Action), change.Name, description);
        await writer.SaveAsync(change.Action, after, entry, isAgreed: false, cancellationToken);
        await writer.CommitAsync(tenant);
        var revoked = change.Action == UserAction.Disable ? await revoker.RevokeAsync(author, CancellationToken.None) : new([], []);
        return new(new UserChangeOutcome(users.Find(tenant, change.Name), null, revoked.Ended) { ContinuingRuns = revoked.ContinuingRuns });
    }
}
