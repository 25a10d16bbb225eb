using System.Security.Cryptography;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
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
            ProposalId = "usr-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
            Action = change.Action,
            Reason = reason,
            Advice = UserChangeDescriber.Advise(change.Action, after),
            ProposedBy = actor.Subject,
            ProposedFor = actor.Person,
            ProposedAt = Time.GetUtcNow(),
            Before = before,
            After = after,
        };
        var entry = author.CreateAuditEntry(proposal.ProposedAt, "user.propose", proposal.ProposalId, reason);
        return await Store.TryAddAsync(proposal, entry) ? new(proposal) : RefuseTooManyProposals(UserProposal.MaxOpenPerTenant);
    }

    /// <inheritdoc/>
    protected override Task<EditResult<UserProposal>?> BeginAcceptanceAsync(
        ChangeAuthor author, UserProposal proposal, string? notes, CancellationToken cancellationToken) =>
        Task.FromResult(CheckSecondAdmin(author, proposal) is { } refusal ? new EditResult<UserProposal>(null, refusal) : null);

    /// <inheritdoc/>
    protected override AuditEntry CreateDecisionEntry(ChangeAuthor author, UserProposal decided, DateTimeOffset now) =>
        author.CreateAuditEntry(now, decided.State == ProposalState.Accepted ? "user.accept" : "user.decline", decided.ProposalId, decided.Reason);

    /// <inheritdoc/>
    protected override async Task<EditResult<UserProposal>> SaveDecisionAsync(
        UserProposal decided, AuditEntry entry, CancellationToken cancellationToken)
    {
        if (decided.State != ProposalState.Accepted) return await base.SaveDecisionAsync(decided, entry, cancellationToken);
        await using var scope = scopes.CreateAsyncScope();
        if (scope.ServiceProvider.GetService<UserWriter>() is not { } writer) return new(null, UsersExternalRefusal);
        var planner = scope.ServiceProvider.GetRequiredService<UserChangePlanner>();
        await using var transaction = await writer.BeginAsync(cancellationToken);
        var refusal = await CheckCurrentAsync(entry.Tenant, decided)
            ?? await planner.CheckOtherUsersAsync(entry.Tenant, decided.After, cancellationToken);
        if (refusal is not null) return new(null, refusal);

        // The decision is saved first, so that a concurrent withdrawal or a crash cannot leave a change that nobody accepted.
        var saved = await base.SaveDecisionAsync(decided, entry, cancellationToken);
        if (saved.Refusal is not null) return saved;
        var change = entry with
        {
            Action = UserWriter.GetAuditAction(decided.Action),
            Object = decided.After.Name,
            Detail = $"{decided.ProposalId} by {decided.ProposedBy}: {decided.Reason}",
        };
        await writer.SaveAsync(decided.Action, decided.After, change, isAgreed: true, CancellationToken.None);
        await writer.CommitAsync(entry.Tenant);
        return saved;
    }

    private static bool IsBasedOn(UserProposal proposal, BuiltInUser? user) =>
        proposal.Before?.Version == user?.Version && proposal.Before?.State == user?.State;

    private Refusal? CheckSecondAdmin(ChangeAuthor author, UserProposal proposal)
    {
        var person = author.Actor.Person;
        var isAuthor = person == proposal.ProposedFor || users.Find(author.Actor.Tenant, person)?.ProviderSubject == proposal.ProposedFor;
        if (isAuthor && !author.IsConfirmedByOwner) return Refusal.Create(ApiError.SelfConfirm, "Another admin must accept this proposal.");
        if (proposal.Action != UserAction.Reset || proposal.After.Name != person) return null;
        return UserChangePlanner.CreateConflict("This would sign you out before you get the link. Propose the reset yourself, for another admin to accept.");
    }

    private async Task<Refusal?> CheckCurrentAsync(TenantId tenant, UserProposal proposal)
    {
        if (!IsBasedOn(proposal, users.Find(tenant, proposal.After.Name)))
            return UserChangePlanner.CreateConflict($"{proposal.After.Name} has changed since this proposal. Decline it, and repeat the change.");
        var isAdmin = users.Find(tenant, proposal.ProposedBy)?.GetEffectiveRoles().Contains(Roles.Admin) == true
            || (await roles.GetRolesAsync(tenant, proposal.ProposedBy)).Contains(Roles.Admin);
        return isAdmin ? null : UserChangePlanner.CreateConflict($"{proposal.ProposedBy} proposed this, but is no longer an admin.");
    }
}
