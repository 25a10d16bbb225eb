using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.UserAccounts.Management;

/// <summary>Applies the two-person rule to changes that could give one person a second vote.</summary>
public sealed class UserProposalService(
    IProposalStore<UserProposal> store, IRegistryDirectory<BuiltInUser> users, IUserRoleReader roles, IServiceScopeFactory scopes,
    IRemovedSubjects removals, TimeProvider time) : ProposalService<UserProposal>(store, removals, time)
{
    private static readonly Refusal OwnResetRefusal =
        UserChangePlanner.CreateConflict("This would sign you out before you get the link. Propose the reset yourself, for another admin to accept.");

    public static Refusal UsersExternalRefusal { get; } =
        Refusal.Create(ApiError.UsersExternal, "This server has no built-in accounts. Manage people and roles at its identity provider.");

    /// <summary>Opens a proposal. Repeating a change returns its open proposal.</summary>
    internal async Task<EditResult<UserProposal>> ProposeAsync(
        ChangeAuthor author, UserChange change, BuiltInUser? before, BuiltInUser after, CancellationToken cancellationToken)
    {
        var actor = author.Actor;
        var reason = UserChangeDescriber.Describe(change.Action, before, after, change.Reason);
        var open = await Store.ListAsync(actor.Tenant, ProposalState.Open, UserProposal.MaxOpenPerTenant, null, cancellationToken);
        var repeated = open.Items.FirstOrDefault(other => other.ProposedFor == actor.Person && other.Reason == reason && IsBasedOn(other, before));
        if (repeated is not null) return new(repeated);
        var proposal = new UserProposal
        {
            ProposalId = ProposalOpener.CreateId("usr"),
            Action = change.Action,
            Reason = reason,
            Advice = UserChangeDescriber.Advise(change.Action, after),
            ProposedBy = actor.Subject,
            ProposedFor = actor.Person,
            ProposedAt = Time.GetUtcNow(),
            Before = before,
            After = after,
        };
        return await Store.OpenAsync(author, proposal);
    }

    /// <inheritdoc/>
    public override (string Title, string Change) DescribeChange(UserProposal proposal) => (
        $"Change the user {proposal.After.Name}",
        $"Roles and groups: {string.Join(", ", proposal.After.Roles.Concat(proposal.After.Groups))}\n"
            + "Another approver needs no confirmation from you, and another admin ends single-person mode for good.");

    /// <inheritdoc/>
    protected override Refusal? CheckIndirectAuthor(Actor admin, UserProposal proposal) =>
        users.Find(admin.Tenant, admin.Person)?.ProviderSubject == proposal.ProposedFor ? SelfConfirmRefusal : null;

    /// <inheritdoc/>
    protected override async Task<EditResult<UserProposal>> AcceptAsync(
        ChangeAuthor admin, UserProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        if (proposal.Action == UserAction.Reset && proposal.After.Name == admin.Actor.Person) return new(null, OwnResetRefusal);
        var tenant = admin.Actor.Tenant;
        await using var scope = scopes.CreateAsyncScope();
        if (scope.ServiceProvider.GetService<UserWriter>() is not { } writer) return new(null, UsersExternalRefusal);
        var planner = scope.ServiceProvider.GetRequiredService<UserChangePlanner>();
        await using var transaction = await writer.BeginAsync(cancellationToken);
        var refusal = await CheckCurrentAsync(tenant, proposal) ?? await planner.CheckOtherUsersAsync(tenant, proposal.After, cancellationToken);
        if (refusal is not null) return new(null, refusal);

        // The decision is saved first, so that a concurrent withdrawal or a crash cannot leave a change that was never accepted.
        var saved = await SaveDecisionAsync(admin, proposal, ProposalState.Accepted, notes);
        if (saved.Item is not { DecidedAt: { } decidedAt }) return saved;
        var detail = $"{proposal.ProposalId} by {proposal.ProposedBy}: {proposal.Reason}";
        var entry = admin.CreateAuditEntry(decidedAt, UserWriter.GetAuditAction(proposal.Action), proposal.After.Name, detail);
        await writer.SaveAsync(proposal.Action, proposal.After, entry, isAgreed: true, CancellationToken.None);
        await writer.CommitAsync(tenant);
        return saved;
    }

    private static bool IsBasedOn(UserProposal proposal, BuiltInUser? user) =>
        proposal.Before?.Version == user?.Version && proposal.Before?.State == user?.State;

    private async Task<Refusal?> CheckCurrentAsync(TenantId tenant, UserProposal proposal)
    {
        if (!IsBasedOn(proposal, users.Find(tenant, proposal.After.Name)))
            return UserChangePlanner.CreateConflict($"{proposal.After.Name} has changed since this proposal. Decline it, and repeat the change.");
        var isAdmin = users.Find(tenant, proposal.ProposedBy)?.GetEffectiveRoles().Contains(Roles.Admin) == true
            || (await roles.GetRolesAsync(tenant, proposal.ProposedBy)).Contains(Roles.Admin);
        return isAdmin ? null : UserChangePlanner.CreateConflict($"{proposal.ProposedBy} proposed this, but is no longer an admin.");
    }
}
