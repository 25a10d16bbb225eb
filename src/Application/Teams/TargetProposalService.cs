using Cavra.Actors.Access;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Applies the two-person rule to inventory changes that widen access.</summary>
public sealed class TargetProposalService(
    IProposalStore<TargetProposal> store, IEnumerable<ITargetProposalEditor> editors, PolicyPresetService policies,
    ISourceDirectory sources, IRemovedSubjects removals, TimeProvider time) : ProposalService<TargetProposal>(store, removals, time)
{
    /// <inheritdoc/>
    protected override async Task<EditResult<TargetProposal>?> BeginAcceptanceAsync(
        ChangeAuthor author, TargetProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        if (!author.IsConfirmedByOwner && IsAuthor(author.Actor, proposal))
            return EditResult<TargetProposal>.FromRefusal(ApiError.SelfConfirm, "Another admin must accept this proposal.");
        if ((await policies.GetActivePolicyAsync(author.Actor.Tenant, cancellationToken)).Revision != proposal.PolicyRevision)
            return EditResult<TargetProposal>.FromRefusal(ApiError.PolicyChanged, "The policy has changed since this proposal. Repeat the edit.");
        var editor = editors.Single(candidate => candidate.Kind == proposal.Kind);
        var refusal = await editor.ApplyProposalAsync(proposal, author);
        return refusal is null ? null : new(null, refusal);
    }

    /// <inheritdoc/>
    protected override AuditEntry CreateDecisionEntry(ChangeAuthor author, TargetProposal decided, DateTimeOffset now)
    {
        var action = decided.State == ProposalState.Accepted ? "access.accept" : "access.decline";
        return author.CreateAuditEntry(now, action, decided.ProposalId, decided.Reason);
    }

    // Whoever set up a repository chose where its inventory comes from. If it was deleted, that could be anyone.
    private bool IsAuthor(Actor actor, TargetProposal proposal)
    {
        if (actor.Person == proposal.ProposedFor) return true;
        if (!proposal.ProposedBy.StartsWith(RunbookSource.SubjectPrefix, StringComparison.Ordinal)) return false;
        var source = sources.GetItems(actor.Tenant).GetValueOrDefault(proposal.ProposedBy[RunbookSource.SubjectPrefix.Length..]);
        return source is null || source.UpdatedBy == actor.Subject;
    }
}
