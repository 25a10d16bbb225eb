using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Policy;

/// <summary>Applies the two-person rule to policy changes: one admin proposes, and another accepts.</summary>
public sealed class PolicyProposalService(
    IPolicyProposals proposals,
    PolicyProposer proposer,
    PolicyDataSource policy,
    IRegistryDirectory<AcceptedPolicy> accepted,
    IClusterFormat format,
    TimeProvider time)
{
    private static readonly Refusal AlreadyDecided = Refusal.Of(ApiError.ProposalDecided, "This proposal has already been accepted or declined.");
    private static readonly Refusal Outdated =
        Refusal.Of(ApiError.PolicyChanged, "The active policy has changed since this proposal was made. Propose the change again.");

    /// <summary>Proposes a policy that differs from the active one.</summary>
    public async Task<Edit<PolicyProposal>> ProposeAsync(Author author, PolicyData proposed, string reason, CancellationToken cancellationToken)
    {
        if (proposed.Revision == policy.Of(author.Actor.Tenant).Revision) return Edit<PolicyProposal>.Invalid("data",
            "is identical to the active policy");
        if (CheckEditable() is { } refusal) return new(null, refusal);
        var proposal = await proposer.Propose(author.Actor, proposed, reason, author.TraceId, onlyNews: false, cancellationToken);
        return proposal is null
            ? Edit<PolicyProposal>.Refused(ApiError.TooManyProposals, $"{PolicyProposal.MaxOpen} proposals are already waiting for an admin.")
            : new(proposal) { IsNew = true };
    }

    /// <summary>Accepts or declines an open proposal.</summary>
    public async Task<Edit<PolicyProposal>> DecideAsync(
        Author author, PolicyProposal proposal, ProposalState state, string? notes, CancellationToken cancellationToken)
    {
        var accepts = state == ProposalState.Accepted;
        if (proposal.State != ProposalState.Open) return new(null, AlreadyDecided);
        if (accepts && CheckAcceptance(author.Actor, proposal) is { } refusal) return new(null, refusal);

        var now = time.GetUtcNow();
        var decided = proposal with { State = state, DecidedBy = author.Actor.Subject, DecidedAt = now, Notes = notes };
        var entry = author.CreateAuditEntry(
            now, accepts ? "policy.accept" : "policy.decline", proposal.ProposalId, $"{proposal.Replaces[..12]} -> {proposal.Revision[..12]}");
        var isStored = await proposals.Decide(decided, entry);
        if (accepts) await accepted.Refresh(CancellationToken.None);
        if (isStored) return new(decided);

        var current = await proposals.Find(author.Actor.Tenant, proposal.ProposalId, cancellationToken);
        return new(null, current is { State: ProposalState.Open } ? Outdated : AlreadyDecided);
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
