using Cavra.Actors.Access;
using Cavra.Actors.Application.Registries;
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
        .. await WithdrawAsync(policies, "policy.decline", author, cancellationToken),
        .. await WithdrawAsync(runbooks, "runbook.proposal.decline", author, cancellationToken),
        .. await WithdrawAsync(targets, "access.decline", author, cancellationToken),
        .. await WithdrawAsync(users, "user.decline", author, cancellationToken),
    ];

    /// <summary>Returns why the proposal can no longer be accepted, or null. The caller refreshes <paramref name="removals"/> first.</summary>
    internal static string? FindReason(IRemovedSubjects removals, TenantId tenant, Proposal proposal)
    {
        // A repository's proposal for a target does not come from the person who set up the repository.
        var owner = proposal switch
        {
            PolicyProposal policy => policy.ProposedFor,
            UserProposal user => user.ProposedFor,
            _ => null,
        };
        return removals.DescribeRemoval(tenant, proposal.ProposedBy, owner) is { } removal ? $"{removal} The proposal was withdrawn." : null;
    }

    private async Task<List<string>> WithdrawAsync<T>(
        IProposalStore<T> store, string auditAction, ChangeAuthor author, CancellationToken cancellationToken)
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
                if (await store.TrySaveDecisionAsync(declined, author.CreateAuditEntry(now, auditAction, proposal.ProposalId, reason)))
                    withdrawn.Add($"proposal {proposal.ProposalId} of {proposal.ProposedBy}");
            }

            cursor = page.NextCursor;
        }
        while (cursor is not null);
        return withdrawn;
    }
}
