using Cavra.Actors.Access;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Proposals;

/// <summary>Declines the open proposals of removed people and service accounts.</summary>
public sealed class ProposalWithdrawer(
    IProposalStore<PolicyProposal> policies, IProposalStore<RunbookProposal> runbooks, IProposalStore<TargetProposal> targets,
    IProposalStore<UserProposal> users, IRemovedSubjects removals, TimeProvider time)
{
    private const int PageSize = 200;

    /// <summary>Returns a description of each withdrawn proposal.</summary>
    public async Task<List<string>> WithdrawAsync(ChangeAuthor author, CancellationToken cancellationToken) =>
    [
        .. await WithdrawAsync(policies, author, cancellationToken),
        .. await WithdrawAsync(runbooks, author, cancellationToken),
        .. await WithdrawAsync(targets, author, cancellationToken),
        .. await WithdrawAsync(users, author, cancellationToken),
    ];

    /// <summary>Returns why the proposal can no longer be accepted, or null. The caller refreshes <paramref name="removals"/> first.</summary>
    internal static string? FindReason(IRemovedSubjects removals, TenantId tenant, Proposal proposal)
    {
        var owner = ProposalTraits.For(proposal).Owner;
        return removals.DescribeRemoval(tenant, proposal.ProposedBy, owner) is { } removal ? $"{removal} The proposal was withdrawn." : null;
    }

    private async Task<List<string>> WithdrawAsync<T>(IProposalStore<T> store, ChangeAuthor author, CancellationToken cancellationToken)
        where T : Proposal
    {
        var tenant = author.Actor.Tenant;
        List<string> withdrawn = [];
        string? cursor = null;
        do
        {
            var page = await store.ListAsync(tenant, ProposalState.Open, PageSize, cursor, cancellationToken);
            if (!page.Items.IsEmpty) await removals.RefreshAsync(cancellationToken);
            foreach (var proposal in page.Items)
            {
                if (FindReason(removals, tenant, proposal) is not { } reason) continue;
                var now = time.GetUtcNow();
                var declined = proposal with { State = ProposalState.Declined, DecidedBy = author.Actor.Subject, DecidedAt = now, Notes = reason };
                var auditAction = ProposalTraits.For(proposal).GetAuditAction(ProposalState.Declined);
                if (await store.TrySaveDecisionAsync(declined, author.CreateAuditEntry(now, auditAction, proposal.ProposalId, reason)))
                    withdrawn.Add($"proposal {proposal.ProposalId} of {proposal.ProposedBy}");
            }

            cursor = page.NextCursor;
        }
        while (cursor is not null);
        return withdrawn;
    }
}
