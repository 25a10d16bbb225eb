using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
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
        var refusal = RefuseIfPolicyIsInFile();
        if (refusal is not null) return new(null, refusal);
        var proposal = await proposer.CreateProposalAsync(author.Actor, proposed, reason, author.TraceId, skipIfDeclined: false, cancellationToken);
        return proposal is null ? RefuseTooManyProposals(PolicyProposal.MaxOpenPerTenant) : new(proposal) { IsNew = true };
    }

    /// <inheritdoc/>
    protected override PolicyProposal Rebase(TenantId tenant, PolicyProposal proposal)
    {
        var current = policy.GetForTenant(tenant);
        if (proposal.Replaces == current.Revision || proposal.GetSourceName() is not null) return proposal;
        var former = PolicyData.LoadAllowingWarnings(proposal.Former ?? "", out _);
        var proposed = PolicyData.LoadAllowingWarnings(proposal.Data ?? "", out _);
        if (former is null || proposed is null || AccessListEditor.Rebase(former, proposed, current) is not { } merged) return proposal;
        proposal = proposal with { Preset = null, Effects = null };
        return proposal with { Revision = merged.Revision, Replaces = current.Revision, Data = merged.Text, Former = current.Text };
    }

    /// <inheritdoc/>
    protected override Task<EditResult<PolicyProposal>?> BeginAcceptanceAsync(
        ChangeAuthor author, PolicyProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var refusal = author.IsConfirmedByOwner ? null : RefuseIfAuthor(author.Actor, proposal);
        refusal ??= ValidateAcceptance(author.Actor, proposal);
        return Task.FromResult(refusal is null ? null : new EditResult<PolicyProposal>(null, refusal));
    }

    /// <inheritdoc/>
    protected override AuditEntry CreateDecisionEntry(ChangeAuthor author, PolicyProposal decided, DateTimeOffset now)
    {
        var action = decided.State == ProposalState.Accepted ? "policy.accept" : "policy.decline";
        return author.CreateAuditEntry(now, action, decided.ProposalId, PolicyProposer.DescribeChange(decided));
    }

    /// <inheritdoc/>
    protected override async Task<EditResult<PolicyProposal>> SaveDecisionAsync(
        PolicyProposal decided, AuditEntry entry, CancellationToken cancellationToken)
    {
        var outcome = await base.SaveDecisionAsync(decided, entry, cancellationToken);
        if (decided.State == ProposalState.Accepted) await acceptedPolicies.PublishChangeAsync(entry.Tenant);
        if (outcome.Refusal is null) return outcome;

        // If the proposal is still open, another proposal was accepted first.
        var current = await Store.FindAsync(entry.Tenant, decided.ProposalId, cancellationToken);
        return current is { State: ProposalState.Open } ? new(null, PolicyChangedRefusal) : outcome;
    }

    private static Refusal? RefuseIfAuthor(Actor actor, PolicyProposal proposal)
    {
        if (actor.Person == proposal.ProposedFor) return Refusal.Create(ApiError.SelfConfirm, "Another admin must accept this proposal.");
        if (proposal.SourceEditors is { } editors && (editors.Contains(actor.Person) || editors.Contains(actor.Subject)))
        {
            return Refusal.Create(
                ApiError.SelfConfirm,
                $"You created or changed the repository {proposal.GetSourceName()}, so you cannot accept its proposals. "
                    + $"Ask an admin other than {string.Join(", ", editors)}, "
                    + "or propose the same text with `cavra policy propose` and have another admin accept it.");
        }

        return null;
    }

    private Refusal? ValidateAcceptance(Actor actor, PolicyProposal proposal) =>
        RefuseIfPolicyIsInFile() ?? (proposal.Replaces == policy.GetForTenant(actor.Tenant).Revision ? null : PolicyChangedRefusal);

    private Refusal? RefuseIfPolicyIsInFile() =>
        policy.FilePath is { } file ? Refusal.Create(ApiError.PolicyInFile,
            $"This instance reads its policy from {file}. Edit that file to change the policy.") : null;
}
