using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Policy;

/// <summary>Applies the two-person rule to policy changes: one admin proposes, and another accepts.</summary>
public sealed class PolicyProposalService(
    IProposalStore<PolicyProposal> store,
    PolicyProposer proposer,
    PolicyDataSource policy,
    IRegistryDirectory<AcceptedPolicy> accepted,
    IClusterFormat format,
    TimeProvider time) : ProposalService<PolicyProposal>(store, time)
{
    private static readonly Refusal Outdated =
        Refusal.Of(ApiError.PolicyChanged, "The active policy has changed since this proposal was made. Propose the change again.");

    /// <summary>Proposes a policy that differs from the active one.</summary>
    public async Task<Edit<PolicyProposal>> ProposeAsync(Author author, PolicyData proposed, string reason, CancellationToken cancellationToken)
    {
        if (proposed.Revision == policy.Of(author.Actor.Tenant).Revision) return Edit<PolicyProposal>.Invalid("data",
            "is identical to the active policy");
        if (CheckEditable() is { } refusal) return new(null, refusal);
        var proposal = await proposer.Propose(author.Actor, proposed, reason, author.TraceId, onlyNews: false, cancellationToken);
        return proposal is null ? RefuseTooMany(PolicyProposal.MaxOpen) : new(proposal) { IsNew = true };
    }

    /// <inheritdoc/>
    protected override Task<Edit<PolicyProposal>?> BeginAcceptanceAsync(
        Author author, PolicyProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var refusal = CheckAcceptance(author.Actor, proposal);
        return Task.FromResult(refusal is null ? null : new Edit<PolicyProposal>(null, refusal));
    }

    /// <inheritdoc/>
    protected override AuditEntry CreateDecisionEntry(Author author, PolicyProposal decided, DateTimeOffset now)
    {
        var action = decided.State == ProposalState.Accepted ? "policy.accept" : "policy.decline";
        return author.CreateAuditEntry(now, action, decided.ProposalId, $"{decided.Replaces[..12]} -> {decided.Revision[..12]}");
    }

    /// <inheritdoc/>
    protected override async Task<Edit<PolicyProposal>> SaveDecisionAsync(
        PolicyProposal decided, AuditEntry entry, CancellationToken cancellationToken)
    {
        var outcome = await base.SaveDecisionAsync(decided, entry, cancellationToken);
        if (decided.State == ProposalState.Accepted) await accepted.Refresh(CancellationToken.None);
        if (outcome.Refusal is null) return outcome;

        // If the proposal is still open, another proposal was accepted first.
        var current = await Store.FindAsync(entry.Tenant, decided.ProposalId, cancellationToken);
        return current is { State: ProposalState.Open } ? new(null, Outdated) : outcome;
    }

    private Refusal? CheckAcceptance(Actor actor, PolicyProposal proposal)
    {
        if (actor.Person == proposal.ProposedFor) return Refusal.Of(ApiError.SelfConfirm, "Another admin must accept this proposal.");
        if (proposal.SourceEditors is { } editors && (editors.Contains(actor.Person) || editors.Contains(actor.Subject)))
        {
            return Refusal.Of(
                ApiError.SelfConfirm,
                $"You created or changed the repository {proposal.GetSourceName()}, so you cannot accept its proposals. "
                    + $"Ask an admin other than {string.Join(", ", editors)}, "
                    + "or propose the same text with `cavra policy propose` and have another admin accept it.");
        }

        if (format.Level < FormatLevel.Fourth)
            return Refusal.Of(ApiError.ClusterUpgrading, "Older servers would ignore this policy. Upgrade them first; see GET /api/v1/cluster.");
        return CheckEditable() ?? (proposal.Replaces == policy.Of(actor.Tenant).Revision ? null : Outdated);
    }

    private Refusal? CheckEditable() =>
        policy.File is { } file ? Refusal.Of(ApiError.PolicyInFile,
            $"This instance reads its policy from {file}. Edit that file to change the policy.") : null;
}
