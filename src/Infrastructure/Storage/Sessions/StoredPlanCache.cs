using System.Data;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Caches recently used plans. Plans are immutable and shared by all sessions that use them.</summary>
internal sealed class StoredPlanCache(DatabaseExecutor database)
{
    private const int MaxPlans = 512;

    // About 100 MB.
    private const int MaxSteps = 10 * SessionPlan.MaxSteps;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Tenant, string Digest), SessionPlan> _plans = [];
    private int _stepCount;

    internal async Task<SessionPlan> GetPlanAsync(TenantId tenant, string digest) =>
        (await GetPlansAsync(tenant, [digest], CancellationToken.None))[digest];

    /// <summary>Returns the plans by digest, loading all cache misses in one query.</summary>
    internal async Task<IReadOnlyDictionary<string, SessionPlan>> GetPlansAsync(
        TenantId tenant, IReadOnlyList<string> digests, CancellationToken cancellationToken)
    {
        var (result, missing) = (new Dictionary<string, SessionPlan>(digests.Count, StringComparer.Ordinal), new List<string>());
        lock (_lock)
        {
            foreach (var digest in digests)
            {
                if (_plans.TryGetValue((tenant.Value, digest), out var cached)) result[digest] = cached;
                else missing.Add(digest);
            }
        }

        if (missing.Count == 0) return result;
        var loaded = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                "SELECT plan_digest, plan FROM session_plans WHERE tenant_id = $1 AND plan_digest = ANY ($2)", tenant.Value, missing),
            ReadPlansAsync, CommandBehavior.SequentialAccess, cancellationToken);
        foreach (var digest in missing)
        {
            var plan = loaded.GetValueOrDefault(digest) ?? throw new InvalidOperationException($"A stored run refers to plan {digest}, which is missing.");
            result[digest] = GetOrAddPlan(tenant, digest, plan);
        }

        return result;
    }

    /// <summary>Adds a plan that is stored in the database. If the cache already has the plan, returns that instance instead.</summary>
    internal SessionPlan GetOrAddPlan(TenantId tenant, string digest, SessionPlan plan)
    {
        lock (_lock)
        {
            if (_plans.TryGetValue((tenant.Value, digest), out var cached)) return cached;
            // Clearing the full cache is rare, and simpler than evicting entries.
            if (_plans.Count >= MaxPlans || _stepCount + plan.Steps.Length > MaxSteps)
            {
                _plans.Clear();
                _stepCount = 0;
            }

            _stepCount += plan.Steps.Length;
            return _plans[(tenant.Value, digest)] = plan;
        }
    }

    private static async Task<Dictionary<string, SessionPlan>> ReadPlansAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var plans = new Dictionary<string, SessionPlan>(StringComparer.Ordinal);
        while (await reader.ReadAsync(cancellationToken))
        {
            var digest = await reader.GetFieldValueAsync<string>(0, cancellationToken);
            await using var json = await reader.GetStreamAsync(1, cancellationToken);
            plans.Add(digest, await PlanJson.ReadPlanAsync(json, cancellationToken));
        }

        return plans;
    }
}
