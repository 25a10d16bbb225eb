using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Proposals;

/// <summary>The review workflow that all kinds of proposals share.</summary>
public abstract class ProposalService<T>(IProposalStore<T> store, IRemovedSubjects removals, TimeProvider time)
    where T : Proposal
{
    protected static Refusal AlreadyDecidedRefusal { get; } =
        Refusal.Create(ApiError.ProposalDecided, "This proposal has already been accepted or declined.");

    protected IProposalStore<T> Store => store;

    protected TimeProvider Time => time;

    /// <summary>Accepts or declines an open proposal.</summary>
    public async Task<EditResult<T>> DecideAsync(
        ChangeAuthor author, T proposal, ProposalState state, string? notes, CancellationToken cancellationToken)
    {
        if (proposal.State != ProposalState.Open) return new(null, AlreadyDecidedRefusal);
        if (state == ProposalState.Accepted)
        {
            await removals.RefreshAsync(cancellationToken);
            if (ProposalWithdrawer.FindReason(removals, author.Actor.Tenant, proposal) is { } reason)
                return EditResult<T>.FromRefusal(ApiError.ProposalDecided, reason);
            proposal = Rebase(author.Actor.Tenant, proposal);
            var outcome = await BeginAcceptanceAsync(author, proposal, notes, cancellationToken);
            if (outcome is not null) return outcome;
        }

        var now = time.GetUtcNow();
        var decided = proposal with { State = state, DecidedBy = author.Actor.Subject, DecidedAt = now, Notes = notes };
        var entry = CreateDecisionEntry(author, decided, now);
        if (author.IsConfirmedByOwner)
        {
            decided = decided with { SelfApproved = true };
            entry = entry with { Detail = $"{entry.Detail} (self-approved)" };
        }

        return await SaveDecisionAsync(decided, entry, cancellationToken);
    }

    /// <summary>Creates the refusal for a tenant that has the maximum number of open proposals.</summary>
    protected static EditResult<T> RefuseTooManyProposals(int maxOpen) =>
        EditResult<T>.FromRefusal(ApiError.TooManyProposals, $"{maxOpen} proposals are already waiting for an admin to review them. Try again after some have been accepted or declined.");

    /// <summary>Returns the proposal as it applies after those that were accepted since it was made.</summary>
    protected virtual T Rebase(TenantId tenant, T proposal) => proposal;

    /// <summary>Runs before an acceptance is saved. Returns the final outcome, or null to continue and save the decision.</summary>
    protected abstract Task<EditResult<T>?> BeginAcceptanceAsync(ChangeAuthor author, T proposal, string? notes, CancellationToken cancellationToken);

    /// <summary>Creates the audit entry for a decision.</summary>
    protected abstract AuditEntry CreateDecisionEntry(ChangeAuthor author, T decided, DateTimeOffset now);

    /// <summary>Saves a decision, or refuses it if a concurrent decision was saved first.</summary>
    protected virtual async Task<EditResult<T>> SaveDecisionAsync(T decided, AuditEntry entry, CancellationToken cancellationToken) =>
        await store.TrySaveDecisionAsync(decided, entry) ? new(decided) : new(null, AlreadyDecidedRefusal);
}
