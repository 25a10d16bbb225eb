using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Proposals;

/// <summary>Opens proposals of any kind.</summary>
public static class ProposalOpener
{
    /// <summary>Creates a random ID, such as <c>pol-3f9c01ab52de</c>.</summary>
    public static string CreateId(string prefix) => $"{prefix}-{RandomNumberGenerator.GetHexString(12, lowercase: true)}";

    /// <summary>Stores and audits a proposal, and notifies the admins. Refuses it if the tenant has too many open proposals.</summary>
    public static async Task<EditResult<T>> OpenAsync<T>(this IProposalStore<T> store, ChangeAuthor author, T proposal)
        where T : Proposal
    {
        var traits = ProposalTraits.For(proposal);
        var entry = author.CreateAuditEntry(proposal.ProposedAt, traits.GetAuditAction(ProposalState.Open), traits.AuditObject, traits.AuditDetail);
        if (await store.TryAddAsync(proposal, entry))
            return new(proposal) { IsNew = true };
        return EditResult<T>.FromRefusal(
            ApiError.TooManyProposals,
            $"{traits.MaxOpen} proposals are already waiting for an admin to review them. Try again after some have been accepted or declined.");
    }
}
