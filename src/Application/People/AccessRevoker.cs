using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.People;

/// <summary>What removing a person or service account did.</summary>
/// <param name="Ended">A description of each run, proposal, token, grant and vote that was ended.</param>
/// <param name="ContinuingRuns">The runs that had begun to make changes.</param>
public sealed record Revocation(ImmutableArray<string> Ended, ImmutableArray<long> ContinuingRuns);

/// <summary>Ends what removed people and service accounts hold or have requested. Enabling them again restores none of it.</summary>
public sealed class AccessRevoker(
    IRemovedSubjects removals, IAccountDirectory accounts, ServiceAccountEditor editor, IGrantStore grants, GrantUpdater updater, RunWithdrawer runs,
    ProposalWithdrawer proposals, VoteWithdrawer votes, IGrainFactory grains, WallClock clock, TimeProvider time)
{
    private const int PageSize = 200;

    public async Task<Revocation> RevokeAsync(ChangeAuthor author, CancellationToken cancellationToken)
    {
        var tenant = author.Actor.Tenant;
        author = author with { ExpectedVersion = null };
        await removals.RefreshAsync(cancellationToken);
        var tokens = await RevokeTokensAsync(author);

        // Runs go before grants and votes, whose end would make them ask again.
        var withdrawn = await runs.WithdrawAsync(author, cancellationToken);
        List<string> ended = [.. withdrawn.Ended, .. tokens];
        ended.AddRange(await EndGrantsAsync(author, cancellationToken));
        ended.AddRange(await votes.WithdrawAllAsync(tenant, cancellationToken));
        ended.AddRange(await proposals.WithdrawAsync(author, cancellationToken));
        var emergencies = await grains.GetGrain<IBreakGlass>(tenant.Value).EndForRemovedAdminsAsync();
        ended.AddRange(emergencies.Select(id => $"break-glass request {id}"));
        return withdrawn with { Ended = [.. ended] };
    }

    private bool IsRemoved(TenantId tenant, string person) => removals.DescribeRemoval(tenant, person) is not null;

    private async Task<List<string>> RevokeTokensAsync(ChangeAuthor author)
    {
        var tenant = author.Actor.Tenant;
        List<string> revoked = [];
        foreach (var account in accounts.GetItems(tenant).Values)
        {
            foreach (var token in account.Tokens.Where(token => token.IsActive(clock.Time.GetUtcNow())))
            {
                // Whoever created a token has seen its value.
                if (!IsRemoved(tenant, account.Owner) && !IsRemoved(tenant, token.CreatedBy)) continue;
                var outcome = await editor.RevokeTokenAsync(account.Name, token.Id, author);
                if (outcome.Refusal is null) revoked.Add($"{token.Id} of service account {account.Name}");
            }
        }

        return revoked;
    }

    private async Task<List<string>> EndGrantsAsync(ChangeAuthor author, CancellationToken cancellationToken)
    {
        var tenant = author.Actor.Tenant;
        var now = time.GetUtcNow();
        List<string> ended = [];
        string? cursor = null;
        do
        {
            var page = await grants.ListAsync(tenant, new() { OpenAt = now }, PageSize, cursor, cancellationToken);
            foreach (var grant in page.Items.Where(grant => grant.CanApply(now)))
            {
                if (ListPeople(tenant, grant).FirstOrDefault(name => IsRemoved(tenant, name)) is not { } person) continue;
                var reason = $"{person} was disabled.";
                if (grant.Scope.Runs is null) await updater.RevokeAsync(author.CreateAuditEntry(now, "grant.revoke", grant.GrantId, reason));
                else await updater.StopAsync(tenant, grant.GrantId, new(GrantState.Ended, reason, now) { RemovedPerson = person });
                ended.Add(grant.GrantId);
            }

            cursor = page.NextCursor;
        }
        while (cursor is not null);
        return ended;
    }

    private IEnumerable<string> ListPeople(TenantId tenant, Grant grant)
    {
        var holder = grant.Scope.Holder;
        var account = accounts.GetItems(tenant).Values.FirstOrDefault(account => ServiceAccount.SubjectPrefix + account.Name == holder);
        // A service account's grant applies again when the account is enabled.
        var isAccount = holder.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal);
        string?[] people = [isAccount ? account?.Owner : holder, grant.Scope.Runs?.Owner, .. grant.Votes.Select(vote => vote.Owner ?? vote.By)];
        return people.OfType<string>();
    }
}
