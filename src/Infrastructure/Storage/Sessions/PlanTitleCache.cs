using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Reads the titles of stored plans, so that a list without steps does not load whole plans. Plans never change.</summary>
internal sealed class PlanTitleCache(DatabaseExecutor database)
{
    private const int Capacity = 4096;
    private const string SelectTitlesSql =
        "SELECT plan_digest, plan ->> 'title' FROM session_plans WHERE tenant_id = $1 AND plan_digest = ANY ($2)";

    private ImmutableDictionary<(TenantId Tenant, string Digest), string> _titles = ImmutableDictionary<(TenantId, string), string>.Empty;

    /// <summary>Returns the titles by plan digest, loading all cache misses in one query.</summary>
    internal async Task<Dictionary<string, string>> GetTitlesAsync(TenantId tenant, List<string> digests, CancellationToken cancellationToken)
    {
        var titles = _titles;
        var missing = digests.Where(digest => !titles.ContainsKey((tenant, digest))).ToList();
        if (missing.Count > 0)
        {
            var loaded = await database.QueryAsSystemAsync(
                DatabaseExecutor.CreateCommand(SelectTitlesSql, tenant.Value, missing),
                (reader, token) => ReadTitlesAsync(tenant, reader, token),
                cancellationToken);
            titles = titles.SetItems(loaded);
            // Clearing the full cache is rare, and simpler than evicting entries.
            ImmutableInterlocked.Update(ref _titles, cache => (cache.Count < Capacity ? cache : cache.Clear()).SetItems(loaded));
        }

        return digests.ToDictionary(digest => digest, digest => titles[(tenant, digest)], StringComparer.Ordinal);
    }

    private static async Task<Dictionary<(TenantId Tenant, string Digest), string>> ReadTitlesAsync(
        TenantId tenant, NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var titles = new Dictionary<(TenantId, string), string>();
        while (await reader.ReadAsync(cancellationToken)) titles.Add((tenant, reader.GetString(0)), reader.GetString(1));
        return titles;
    }
}
