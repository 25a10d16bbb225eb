using Cavra.Actors.Access;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Wire;
using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Sends a group of appends as one transaction in one round trip, and reports which of them passed the fence. An instance is reused for
/// successive groups.
/// </summary>
internal sealed class CommitBatchSender(StoredPlanTracker knownPlans, StorageOptions options, TimeProvider time)
{
    private readonly CommitCommandBuilder _changes = new(options.NotificationRoutes);
    private readonly CommitCommandBuilder _creates = new(options.NotificationRoutes);
    private readonly PlanRowSet _plans = new();
    private readonly PlanStepRowSet _planSteps = new();
    private readonly List<(string Tenant, string Digest)> _newPlans = [];
    private readonly List<(string Tenant, string Digest, LargePlanStream Json)> _largePlans = [];
    private readonly Dictionary<(string Tenant, string Id), AccessScope> _newScopes = [];

    /// <summary>Commits the group and returns the IDs of the sessions whose appends are now durable.</summary>
    internal async Task<HashSet<long>> SendBatchAsync(
        NpgsqlConnection connection,
        IReadOnlyList<PendingCommit> pending,
        CancellationToken cancellationToken
    )
    {
        PopulateRows(pending);
        await using var batch = new NpgsqlBatch(connection);
        AddKeyExpiryCommand(batch, _changes.IdempotencyKeys);
        AddKeyExpiryCommand(batch, _creates.IdempotencyKeys);
        if (_newPlans.Count > 0) AddPlanCommands(batch);
        if (_newScopes.Count > 0) batch.BatchCommands.Add(AccessScopeSql.CreateInsertCommand([.. _newScopes.Select(s => (s.Key.Tenant, s.Value))]));
        // Send updates before inserts, so that a ticket released by one session can be claimed by a new session in the same transaction.
        if (!_changes.IsEmpty) batch.BatchCommands.Add(_changes.BuildCommand());
        if (!_creates.IsEmpty) batch.BatchCommands.Add(_creates.BuildCommand());

        // All commands before the protocol's Sync message form one implicit transaction, so begin, work and commit share one round trip.
        var committedIds = new HashSet<long>(pending.Count);
        await using (var reader = await batch.ExecuteReaderAsync(cancellationToken))
        {
            do
            {
                while (await reader.ReadAsync(cancellationToken)) committedIds.Add(reader.GetInt64(0));
            }
            while (await reader.NextResultAsync(cancellationToken));
        }
        foreach (var plan in _newPlans) knownPlans.Add(plan);
        foreach (var scope in _newScopes.Keys) knownPlans.Add(scope);
        // Release the rows of a large plan now, because the lane may stay idle.
        ClearPlans();
        return committedIds;
    }

    private void PopulateRows(IReadOnlyList<PendingCommit> pending)
    {
        _changes.Clear();
        _creates.Clear();
        ClearPlans();
        foreach (var item in pending)
        {
            (item.IsCreate ? _creates : _changes).AddCommit(item);
            if (item.Commit.Plan is not { } plan) continue;
            AddPlanIfNew(item.Commit.Tenant.Value, item.Commit.Row.Static?.PlanDigest ?? plan.Digest, plan);
            var scopeKey = (item.Commit.Tenant.Value, $"scope {item.ScopeId}");
            if (!knownPlans.Contains(scopeKey)) _newScopes[scopeKey] = AccessScope.ForPlan(plan);
        }
    }

    private void AddPlanIfNew(string tenant, string digest, SessionPlan plan)
    {
        if (knownPlans.Contains((tenant, digest)) || _newPlans.Contains((tenant, digest))) return;
        _newPlans.Add((tenant, digest));
        if (SessionPlan.IsLarge(plan.Steps)) _largePlans.Add((tenant, digest, new LargePlanStream(plan)));
        else _plans.Add((tenant, digest, JsonSerializer.SerializeToUtf8Bytes(plan, WireJson.Options)));
        foreach (var step in plan.Steps) _planSteps.Add((tenant, digest, step));
    }

    private void ClearPlans()
    {
        foreach (var plan in _largePlans) plan.Json.Dispose();
        _largePlans.Clear();
        _plans.Clear();
        _planSteps.Clear();
        _newPlans.Clear();
        _newScopes.Clear();
    }

    private void AddPlanCommands(NpgsqlBatch batch)
    {
        foreach (var (tenant, digest, json) in _largePlans)
        {
            batch.BatchCommands.Add(new NpgsqlBatchCommand(CommitSqlBuilder.InsertLargePlanSql)
            {
                Parameters = { new() { Value = tenant }, new() { Value = digest }, new() { Value = json, NpgsqlDbType = NpgsqlDbType.Bytea } },
            });
        }

        var nextParameter = 1;
        if (_plans.Count > 0)
        {
            var plans = new NpgsqlBatchCommand(
                CommitSqlBuilder.InsertPlansSql.Replace("{0}", _plans.BuildUnnestSql("p", ref nextParameter), StringComparison.Ordinal));
            _plans.AddParameters(plans.Parameters);
            batch.BatchCommands.Add(plans);
        }

        nextParameter = 1;
        var steps = new NpgsqlBatchCommand(
            CommitSqlBuilder.InsertPlanStepsSql.Replace("{0}", _planSteps.BuildUnnestSql("p", ref nextParameter), StringComparison.Ordinal));
        _planSteps.AddParameters(steps.Parameters);
        batch.BatchCommands.Add(steps);
    }

    private void AddKeyExpiryCommand(NpgsqlBatch batch, IdempotencyKeyRowSet keyRows)
    {
        if (keyRows.Count == 0) return;
        var nextParameter = 1;
        var source = keyRows.BuildUnnestSql("m", ref nextParameter);
        var command = new NpgsqlBatchCommand(
            CommitSqlBuilder.DeleteExpiredKeysSql.Replace("{0}", source, StringComparison.Ordinal)
                .Replace("{1}", $"${nextParameter}", StringComparison.Ordinal));
        keyRows.AddParameters(command.Parameters);
        command.Parameters.Add(new NpgsqlParameter<DateTime>
        {
            TypedValue = (time.GetUtcNow() - options.IdempotencyLifetime).UtcDateTime,
            NpgsqlDbType = NpgsqlDbType.TimestampTz,
        });
        batch.BatchCommands.Add(command);
    }
}

/// <summary>Remembers the last few thousand plans that are known to be stored. Eviction is harmless: the plan is just sent again.</summary>
internal sealed class StoredPlanTracker
{
    private const int Capacity = 4096;
    private readonly HashSet<(string Tenant, string Digest)> _plans = [];
    private readonly Queue<(string Tenant, string Digest)> _evictionQueue = new();
    private readonly Lock _lock = new();

    internal bool Contains((string Tenant, string Digest) plan)
    {
        lock (_lock) return _plans.Contains(plan);
    }

    internal void Add((string Tenant, string Digest) plan)
    {
        lock (_lock)
        {
            if (!_plans.Add(plan)) return;
            _evictionQueue.Enqueue(plan);
            if (_evictionQueue.Count > Capacity) _plans.Remove(_evictionQueue.Dequeue());
        }
    }

    internal void Clear()
    {
        lock (_lock)
        {
            _plans.Clear();
            _evictionQueue.Clear();
        }
    }
}
