using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Proposals;

/// <summary>The review that all kinds of proposals share. A kind describes its change and applies it.</summary>
public abstract class ProposalService<T>(IProposalStore<T> store, IRemovedSubjects removals, TimeProvider time)
    where T : Proposal
{
    protected static Refusal AlreadyDecidedRefusal { get; } =
        Refusal.Create(ApiError.ProposalDecided, "This proposal has already been accepted or declined.");

    protected static Refusal SelfConfirmRefusal { get; } = Refusal.Create(ApiError.SelfConfirm, "Another admin must accept this proposal.");

    protected IProposalStore<T> Store => store;

    protected TimeProvider Time => time;

    /// <summary>Accepts or declines an open proposal.</summary>
    public async Task<EditResult<T>> DecideAsync(
        ChangeAuthor admin, T proposal, ProposalState state, string? notes, CancellationToken cancellationToken)
    {
        if (proposal.State != ProposalState.Open) return new(null, AlreadyDecidedRefusal);
        if (state == ProposalState.Declined) return await SaveDecisionAsync(admin, proposal, state, notes);

        await removals.RefreshAsync(cancellationToken);
        if (ProposalWithdrawer.FindReason(removals, admin.Actor.Tenant, proposal) is { } reason)
            return EditResult<T>.FromRefusal(ApiError.ProposalDecided, reason);
        if (CheckSecondAdmin(admin, proposal) is { } refusal) return new(null, refusal);
        return await AcceptAsync(admin, proposal, notes, cancellationToken);
    }

    /// <summary>Returns a stored proposal as the reader sees it today, or null if the reader may not see it.</summary>
    public virtual Task<T?> PresentAsync(Actor reader, T proposal, CancellationToken cancellationToken) => Task.FromResult<T?>(proposal);

    /// <summary>Returns the proposal as the response to opening or deciding it.</summary>
    public virtual T ToReceipt(T proposal) => proposal;

    /// <summary>Describes the whole change, for the owner of a single-person installation to confirm.</summary>
    public abstract (string Title, string Change) DescribeChange(T proposal);

    /// <summary>Refuses an admin who did not make the proposal, but could have chosen its content.</summary>
    protected virtual Refusal? CheckIndirectAuthor(Actor admin, T proposal) => null;

    /// <summary>Applies the change and saves the acceptance, or refuses a change that is no longer possible.</summary>
    protected abstract Task<EditResult<T>> AcceptAsync(ChangeAuthor admin, T proposal, string? notes, CancellationToken cancellationToken);

    /// <summary>Saves and audits a decision, or refuses it if a concurrent decision was saved first.</summary>
    protected async Task<EditResult<T>> SaveDecisionAsync(ChangeAuthor admin, T proposal, ProposalState state, string? notes)
    {
        var now = time.GetUtcNow();
        var decided = proposal with
        {
            State = state,
            DecidedBy = admin.Actor.Subject,
            DecidedAt = now,
            Notes = notes,
            SelfApproved = admin.IsConfirmedByOwner,
        };
        var traits = ProposalTraits.For(decided);
        var detail = decided.SelfApproved ? $"{traits.AuditDetail} (self-approved)" : traits.AuditDetail;
        var entry = admin.CreateAuditEntry(now, traits.GetAuditAction(state), traits.AuditObject, detail);
        return await store.TrySaveDecisionAsync(decided, entry) ? new(decided) : new(null, AlreadyDecidedRefusal);
    }

    private Refusal? CheckSecondAdmin(ChangeAuthor admin, T proposal)
    {
        if (admin.IsConfirmedByOwner) return null;
        if (admin.Actor.Person == ProposalTraits.For(proposal).Author) return SelfConfirmRefusal;
        return CheckIndirectAuthor(admin.Actor, proposal);
    }
}
