using Cavra.Actors.Access;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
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
    public override (string Title, string Change) DescribeChange(TargetProposal proposal) =>
        ("Widen access", string.Join('\n', proposal.Targets.Select(target => $"{target.Effect}\n{target.Changes}")));

    /// <summary>The admin who set up a repository chose its inventory. If it was deleted, that admin is unknown.</summary>
    protected override Refusal? CheckIndirectAuthor(Actor admin, TargetProposal proposal)
    {
        if (!proposal.ProposedBy.StartsWith(RunbookSource.SubjectPrefix, StringComparison.Ordinal)) return null;
        var source = sources.GetItems(admin.Tenant).GetValueOrDefault(proposal.ProposedBy[RunbookSource.SubjectPrefix.Length..]);
        return source is null || source.UpdatedBy == admin.Subject ? SelfConfirmRefusal : null;
    }

    /// <inheritdoc/>
    protected override async Task<EditResult<TargetProposal>> AcceptAsync(
        ChangeAuthor admin, TargetProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var active = await policies.GetActivePolicyAsync(admin.Actor.Tenant, cancellationToken);
        if (active.Revision != proposal.PolicyRevision)
            return EditResult<TargetProposal>.FromRefusal(ApiError.PolicyChanged, "The policy has changed since this proposal. Repeat the edit.");
        var editor = editors.Single(candidate => candidate.Kind == proposal.Kind);
        if (await editor.ApplyProposalAsync(proposal, admin) is { } refusal) return new(null, refusal);
        return await SaveDecisionAsync(admin, proposal, ProposalState.Accepted, notes);
    }
}
