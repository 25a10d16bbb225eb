using System.Security.Cryptography;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.SinglePerson;

/// <summary>Accepts a proposal that the owner has confirmed.</summary>
public sealed class ProposalConfirmationHandler<T>(IProposalStore<T> store, ProposalService<T> service) : IConfirmationHandler
    where T : Proposal
{
    public string Kind => typeof(T).Name;

    /// <summary>Binds a confirmation to the whole content of a stored proposal.</summary>
    public static Confirmation CreateConfirmation(TenantId tenant, T proposal)
    {
        var digest = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(proposal, WireJson.Options));
        return new(tenant, typeof(T).Name, proposal.ProposalId, Convert.ToHexStringLower(digest));
    }

    public async Task<ConfirmationSummary?> DescribeAsync(Confirmation confirmation, CancellationToken cancellationToken)
    {
        if (await FindOpenAsync(confirmation, cancellationToken) is not { } proposal) return null;
        var (title, change) = service.DescribeChange(proposal);
        var path = ProposalTraits.For(proposal).ConsolePath;
        return new(title, path, [("Proposed by", proposal.ProposedBy), ("Reason", proposal.Reason), ("Change", change)]);
    }

    public async Task<Refusal?> ApplyAsync(Confirmation confirmation, ChangeAuthor owner, CancellationToken cancellationToken)
    {
        if (await FindOpenAsync(confirmation, cancellationToken) is not { } proposal)
            return Refusal.Create(ApiError.ProposalDecided, "The proposal has changed or been decided.");
        var author = owner with { IsConfirmedByOwner = true };
        var outcome = await service.DecideAsync(author, proposal, ProposalState.Accepted, confirmation.Notes, cancellationToken);
        return outcome.Refusal;
    }

    private async Task<T?> FindOpenAsync(Confirmation confirmation, CancellationToken cancellationToken)
    {
        var proposal = await store.FindAsync(confirmation.Tenant, confirmation.Target, cancellationToken);
        if (proposal is not { State: ProposalState.Open }) return null;
        return CreateConfirmation(confirmation.Tenant, proposal).Digest == confirmation.Digest ? proposal : null;
    }
}
