using System.Data;
using Cavra.Actors.Access;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Search;

/// <summary>Adds queued plans to the search index, newest first. It runs before a search and once an hour, so that no run waits for it.</summary>
internal sealed partial class PlanIndexer : IAsyncDisposable
{
    private const int MaxBatchPlans = 500;
    private const int MaxBatchBytes = 1 << 20;

    private const string SelectAnySql = """
        (SELECT 1 FROM unindexed_plans WHERE tenant_id = $1 ORDER BY plan_digest LIMIT 1)
        UNION ALL (SELECT 1 FROM unindexed_events WHERE tenant_id = $1 LIMIT 1)
        """;

    private const string SelectBatchSql = """
        SELECT tenant_id, plan_digest, plan FROM (
            SELECT q.*, sum(pg_column_size(plan)) OVER (ROWS UNBOUNDED PRECEDING) - pg_column_size(plan) AS earlier_bytes FROM (
                SELECT u.tenant_id, u.plan_digest, coalesce(
                    (SELECT p.plan FROM session_plans p WHERE p.tenant_id = u.tenant_id AND p.plan_digest = u.plan_digest), 'null') AS plan
                FROM unindexed_plans u ORDER BY u.created_at DESC LIMIT $1) q
        ) sized WHERE earlier_bytes < $2
        """;

    private const string SelectByRunSql = """
        SELECT tenant_id, plan_digest, plan FROM execution_sessions JOIN session_plans USING (tenant_id, plan_digest)
        WHERE tenant_id = $1 AND session_id = $2
        """;

    // The order prevents deadlocks between servers that index the same plans.
    private const string InsertSql = """
        INSERT INTO plan_search (tenant_id, digest, scope_id, terms)
        SELECT tenant_id, digest, scope_id, array_to_tsvector(string_to_array(terms, E'\n'))
        FROM unnest($1::text[], $2::text[], $3::bigint[], $4::text[]) AS p (tenant_id, digest, scope_id, terms) ORDER BY 1, 2 ON CONFLICT DO NOTHING
        """;

    private const string DequeueSql = "DELETE FROM unindexed_plans WHERE (tenant_id, plan_digest) IN (SELECT * FROM unnest($1::text[], $2::text[]))";

    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan IndexInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BackfillDelay = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopSource = new();
    private readonly CancellationToken _stopToken;
    private readonly DatabaseExecutor _database;
    private readonly Func<string, string> _maskSecrets;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer? _timer;
    private Task _pass = Task.CompletedTask;
    private Task _backfill = Task.CompletedTask;

    internal PlanIndexer(DatabaseExecutor database, Func<string, string>? maskSecrets, TimeProvider time, ILogger logger)
    {
        _database = database;
        _maskSecrets = maskSecrets ?? (text => text);
        _time = time;
        _logger = logger;
        _stopToken = _stopSource.Token;
        if (maskSecrets is not null)
            _timer = time.CreateTimer(_ => StartBackgroundWork(), null, StartDelay, IndexInterval);
    }

    /// <summary>Waits until the tenant's plans are indexed. After an upgrade, older plans can still be missing when the wait times out.</summary>
    internal async Task CatchUpAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        // A pass that was already ending can miss the latest plan, but the next one cannot.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var select = DatabaseExecutor.CreateCommand(SelectAnySql, tenant.Value);
            if (!await _database.QueryAsSystemAsync(select, (rows, token) => rows.ReadAsync(token), cancellationToken))
                return;
            try
            {
                await JoinOrStartPassAsync().WaitAsync(CatchUpTimeout, _time, cancellationToken);
            }
            catch (TimeoutException)
            {
                return;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_timer is not null)
            await _timer.DisposeAsync();
        await _stopSource.CancelAsync();
        await Task.WhenAll(_pass, _backfill).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private void StartBackgroundWork()
    {
        _ = JoinOrStartPassAsync();
        if (_backfill.IsCompleted)
            _backfill = Task.Run(BackfillAsync, _stopToken);
    }

    /// <summary>This is separate from a pass, because searches wait for that.</summary>
    private async Task BackfillAsync()
    {
        try
        {
            var runs = new RunIndexer(_database, _maskSecrets);
            while (await runs.TryBackfillAsync(_stopToken))
                await Task.Delay(BackfillDelay, _time, _stopToken);
        }
        catch (Exception error) when (error is StoreUnavailableException or NpgsqlException)
        {
            LogIndexingFailed(_logger, error);
        }
    }

    private Task JoinOrStartPassAsync()
    {
        lock (_lock)
        {
            if (_pass.IsCompleted)
                _pass = Task.Run(IndexAllAsync, _stopToken);
            return _pass;
        }
    }

    private async Task IndexAllAsync()
    {
        try
        {
            await new RunIndexer(_database, _maskSecrets).IndexAllAsync(_stopToken);
            while (await LoadBatchAsync() is { Count: > 0 } plans)
            {
                var tenants = plans.ConvertAll(plan => plan.Tenant);
                var digests = plans.ConvertAll(plan => plan.Digest);
                var scopes = plans.Select(plan => plan.ScopeId).ToArray();
                await _database.ExecuteBatchAsync(
                    _stopToken,
                    DatabaseExecutor.CreateCommand(InsertSql, tenants, digests, scopes, plans.ConvertAll(plan => plan.Terms)),
                    DatabaseExecutor.CreateCommand(DequeueSql, tenants, digests));
            }
        }
        catch (Exception error) when (error is StoreUnavailableException or NpgsqlException)
        {
            LogIndexingFailed(_logger, error);
        }
    }

    private async Task<List<IndexedPlan>> LoadBatchAsync()
    {
        var plans = new List<IndexedPlan>();
        var length = 0;
        foreach (var stored in await QueryPlansAsync(DatabaseExecutor.CreateCommand(SelectBatchSql, MaxBatchPlans, MaxBatchBytes)))
        {
            plans.Add(await BuildEntryAsync(stored));
            length += plans[^1].Terms.Length;
            if (length > PlanSearchTerms.MaxTotalLength)
                break;
        }

        return plans;
    }

    private async Task<IndexedPlan> BuildEntryAsync(StoredPlan stored)
    {
        var empty = new IndexedPlan(stored.Tenant, stored.Digest, null, "");
        if (stored.Plan is not { } plan)
            return empty;
        try
        {
            var terms = PlanSearchTerms.ListTerms(plan, await LoadUndoneStepsAsync(stored.Tenant, plan), _maskSecrets);
            return empty with { ScopeId = AccessScope.ForPlan(plan).ComputeId(), Terms = string.Join('\n', terms) };
        }
        catch (Exception error) when (IsCausedByPlan(error))
        {
            LogPlanUnreadable(_logger, stored.Digest, error.GetType().Name);
            return empty;
        }
    }

    private async Task<List<PlannedStep>> LoadUndoneStepsAsync(string tenant, SessionPlan plan)
    {
        var steps = new List<PlannedStep>();
        foreach (var run in plan.Steps.SelectMany(step => UndoneSteps.ListForStep(step)).GroupBy(undone => undone.Run))
        {
            var numbers = run.SelectMany(undone => undone.Steps).ToHashSet();
            if (await QueryPlansAsync(DatabaseExecutor.CreateCommand(SelectByRunSql, tenant, run.Key.Value)) is [{ Plan: { } original }])
                steps.AddRange(original.Steps.Where(step => numbers.Contains(step.Number)));
        }

        return steps;
    }

    private Task<List<StoredPlan>> QueryPlansAsync(NpgsqlBatchCommand select) =>
        _database.QueryAsSystemAsync(select, ReadPlansAsync, CommandBehavior.SequentialAccess, _stopToken);

    private async Task<List<StoredPlan>> ReadPlansAsync(NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        var plans = new List<StoredPlan>();
        while (await rows.ReadAsync(cancellationToken))
        {
            var tenant = await rows.GetFieldValueAsync<string>(0, cancellationToken);
            var digest = await rows.GetFieldValueAsync<string>(1, cancellationToken);
            await using var json = await rows.GetStreamAsync(2, cancellationToken);
            try
            {
                plans.Add(new(tenant, digest, await PlanJson.ReadPlanAsync(json, cancellationToken)));
            }
            catch (Exception error) when (IsCausedByPlan(error))
            {
                LogPlanUnreadable(_logger, digest, error.GetType().Name);
                plans.Add(new(tenant, digest, null));
            }
        }

        return plans;
    }

    // A damaged plan is indexed without terms, so that it does not block the queue.
    private static bool IsCausedByPlan(Exception error) =>
        error is not (StoreUnavailableException or NpgsqlException or IOException or OperationCanceledException);

    [LoggerMessage(5528, LogLevel.Warning, "failed to update the search index; searches can miss runs until a retry succeeds")]
    private static partial void LogIndexingFailed(ILogger logger, Exception error);

    [LoggerMessage(5529, LogLevel.Warning, "plan {Digest} cannot be read ({Error}), so searches do not find its commands")]
    private static partial void LogPlanUnreadable(ILogger logger, string digest, string error);

    private sealed record StoredPlan(string Tenant, string Digest, SessionPlan? Plan);

    private sealed record IndexedPlan(string Tenant, string Digest, long? ScopeId, string Terms);
}
