using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Policy;

/// <summary>Proposes changes of a tenant's policy; the one in force stays until an admin accepts another.</summary>
public sealed class PolicyProposer(IProposalStore<PolicyProposal> proposals, PolicyDataSource policy, TimeProvider time)
{
    /// <summary>Proposes it; null when as many wait as may.</summary>
    /// <param name="actor">Who does it; the person behind it may not accept it.</param>
    /// <param name="proposed">Data that can be used.</param>
    /// <param name="reason">Why, for the admins.</param>
    /// <param name="traceId">The request's trace, for the audit.</param>
    /// <param name="onlyNews">Not again what was declined in the place of the same policy.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    public async Task<PolicyProposal?> Propose(
        Actor actor, PolicyData proposed, string reason, string? traceId, bool onlyNews, CancellationToken cancellationToken)
    {
        var current = policy.Of(actor.Tenant);
        // A repeat after a lost answer: the same text by the same person is the same proposal.
        var known = await proposals.ListAsync(
            actor.Tenant, onlyNews ? null : ProposalState.Open, PolicyProposal.MaxOpen, null, cancellationToken);
        if (known.Items.FirstOrDefault(p => p.State != ProposalState.Accepted
            && (p.ProposedBy, p.Revision, p.Replaces) == (actor.Subject, proposed.Revision, current.Revision)) is { } same)
            return same;
        var now = time.GetUtcNow();
        var proposal = new PolicyProposal
        {
            ProposalId = "pol-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
            Reason = reason,
            ProposedBy = actor.Subject,
            ProposedFor = actor.Person,
            ProposedAt = now,
            Revision = proposed.Revision,
            Replaces = current.Revision,
            Data = proposed.Text,
            Former = current.Text,
        };
        var entry = new AuditEntry(
            now, actor.Subject, actor.Tenant, "policy.propose", proposal.ProposalId, "ok", actor.Ip, traceId,
            $"{proposal.Replaces[..12]} -> {proposal.Revision[..12]}");
        return await proposals.TryAddAsync(proposal, entry) ? proposal : null;
    }
}
