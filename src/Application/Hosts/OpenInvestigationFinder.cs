using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Hosts;

/// <summary>Checks which investigations are open. If the database does not respond in time, it reports none, so no login is shared.</summary>
internal sealed class OpenInvestigationFinder(IInvestigationStore investigations, TimeProvider time)
{
    // Heartbeats and credential requests wait for the check, so a slow database must not delay them for long.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    public async Task<HashSet<(TenantId, SessionId)>> FindOpenAsync(IEnumerable<(TenantId Tenant, SessionId Id)> candidates)
    {
        var open = new HashSet<(TenantId, SessionId)>();
        using var timeout = new CancellationTokenSource(QueryTimeout, time);
        try
        {
            foreach (var group in candidates.Distinct().GroupBy(candidate => candidate.Tenant, candidate => candidate.Id))
            {
                var ids = await investigations.FindOpenIdsAsync(group.Key, [.. group], timeout.Token).WaitAsync(timeout.Token);
                open.UnionWith(ids.Select(id => (group.Key, id)));
            }
        }
        catch (Exception error) when (error is StoreUnavailableException or OperationCanceledException)
        {
            // The next commands of the remaining investigations log in again.
        }

        return open;
    }
}
