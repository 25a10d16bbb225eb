using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Proposals;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Policy;

/// <summary>Applies the two-person rule to policy changes: one admin proposes, and another accepts.</summary>
public sealed class PolicyProposalService(
    IProposalStore<PolicyProposal> store,
    PolicyProposer proposer,
    PolicyDataProvider policy,
    IRegistryDirectory<AcceptedPolicy> acceptedPolicies,
    IRemovedSubjects removals,
    TimeProvider time) : ProposalService<PolicyProposal>(store, removals, time)
{
    private static readonly Refusal PolicyChangedRefusal =
        Refusal.Create(ApiError.PolicyChanged, "The active policy has changed since this proposal was made. Propose the change again.");

    /// <summary>Proposes a policy that differs from the active one.</summary>
    public async Task<EditResult<PolicyProposal>> ProposePolicyAsync(
        ChangeAuthor author, PolicyData proposed, string reason, CancellationToken cancellationToken)
    {
        if (proposed.DecisionRevision == policy.GetForTenant(author.Actor.Tenant).DecisionRevision)
            return EditResult<PolicyProposal>.ForInvalidField("data", "is identical to the active policy");
        if (RefuseIfPolicyIsInFile() is { } refusal) return new(null, refusal);
        return await proposer.ProposeAsync(author, proposed, reason, skipIfDeclined: false, cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<PolicyProposal?> PresentAsync(Actor reader, PolicyProposal proposal, CancellationToken cancellationToken)
    {
        if (proposal.State != ProposalState.Open || proposal.Replaces != policy.GetForTenant(reader.Tenant).Revision) return proposal;
        // Lists omit the text.
        var text = proposal.Data ?? (await Store.FindAsync(reader.Tenant, proposal.ProposalId, cancellationToken))?.Data;
        if (text is null || PolicyData.LoadAllowingWarnings(text, out _) is not { } proposed) return proposal;
        return await proposer.AddWarningsAsync(reader.Tenant, proposal, proposed, cancellationToken);
    }

    /// <inheritdoc/>
    public override PolicyProposal ToReceipt(PolicyProposal proposal) => proposal with { Data = null, Former = null };

    /// <inheritdoc/>
    public override (string Title, string Change) DescribeChange(PolicyProposal proposal) =>
        ("Change the policy", UnifiedDiff.FormatHunks(proposal.Former!, proposal.Data!, hasContext: true));

    /// <inheritdoc/>
    protected override Refusal? CheckIndirectAuthor(Actor admin, PolicyProposal proposal)
    {
        if (proposal.SourceEditors is not { } editors) return null;
        if (!editors.Contains(admin.Person) && !editors.Contains(admin.Subject)) return null;
        return Refusal.Create(
            ApiError.SelfConfirm,
            $"You created or changed the repository {proposal.GetSourceName()}, so you cannot accept its proposals. "
                + $"Ask an admin other than {string.Join(", ", editors)}, "
                + "or propose the same text with `cavra policy propose` and have another admin accept it.");
    }

    /// <summary>The store activates the policy in the transaction that saves the acceptance.</summary>
    protected override async Task<EditResult<PolicyProposal>> AcceptAsync(
        ChangeAuthor admin, PolicyProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        if (RefuseIfPolicyIsInFile() is { } refusal) return new(null, refusal);
        var tenant = admin.Actor.Tenant;
        if (Rebase(proposal, policy.GetForTenant(tenant)) is not { } rebased) return new(null, PolicyChangedRefusal);
        var outcome = await SaveDecisionAsync(admin, rebased, ProposalState.Accepted, notes);
        await acceptedPolicies.PublishChangeAsync(tenant);
        if (outcome.Refusal is null) return outcome;

        // If the proposal is still open, another proposal was accepted first.
        var current = await Store.FindAsync(tenant, proposal.ProposalId, cancellationToken);
        return current is { State: ProposalState.Open } ? new(null, PolicyChangedRefusal) : outcome;
    }

    /// <summary>Returns the proposal as it applies to the active policy, or null if it conflicts with a change since it was made.</summary>
    private static PolicyProposal? Rebase(PolicyProposal proposal, PolicyData current)
    {
        if (proposal.Replaces == current.Revision) return proposal;
        if (proposal.GetSourceName() is not null) return null;
        var former = PolicyData.LoadAllowingWarnings(proposal.Former ?? "", out _);
        var proposed = PolicyData.LoadAllowingWarnings(proposal.Data ?? "", out _);
        if (former is null || proposed is null || AccessListEditor.Rebase(former, proposed, current) is not { } merged) return null;
        proposal = proposal with { Preset = null, Effects = null };
        return proposal with { Revision = merged.Revision, Replaces = current.Revision, Data = merged.Text, Former = current.Text };
    }

    private Refusal? RefuseIfPolicyIsInFile() =>
        policy.FilePath is { } file ? Refusal.Create(ApiError.PolicyInFile,
            $"This instance reads its policy from {file}. Edit that file to change the policy.") : null;
}
