using System.Collections.Concurrent;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Notifications;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Executes database reads and writes, other than journal appends, and reports database outages as <see cref="StoreUnavailableException"/>.
/// </summary>
internal sealed class DatabaseReads(StorageConnections connections) : IDisposable
{
    // Long enough for 10,000 sessions that activate together after a restart, each with a few reads.
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<string, SemaphoreSlim> _shares = new();
    private readonly SemaphoreSlim _turns = new(connections.Options.StoreConnections);
    private readonly StallDetector _stalls = new(connections);

    /// <inheritdoc/>
    public void Dispose()
    {
        _stalls.Dispose();
        _turns.Dispose();
    }

    /// <summary>Determines which providers receive the notifications written to the outbox.</summary>
    internal NoticeRouting Notices => connections.Options.Notices;

    /// <summary>Notifies the change listener that the audited changes were committed.</summary>
    internal void Changed(params IReadOnlyList<AuditEntry> audit)
    {
        if (connections.Options.Changed is not { } tell) return;
        foreach (var entry in audit)
        {
            if (ChangeTypes.Of(entry) is { } change) tell(entry.Tenant, change);
        }
    }

    /// <summary>Runs a query with row-level security restricted to one tenant. A tenant can use at most half of the read connections.</summary>
    internal async Task<T> AsTenantAsync<T>(
        TenantId tenant, NpgsqlBatchCommand command, Func<NpgsqlDataReader, CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        var share = _shares.GetOrAdd(tenant.Value, _ => new(Math.Max(1, connections.Options.ReadConnections / 2)));
        if (!await share.WaitAsync(connections.Options.CommandTimeout, cancellationToken))
            throw new StoreUnavailableException("All of the tenant's database read connections are in use.");
        try
        {
            return await RepeatableAsync(connections.Reads, async () =>
            {
                await using var connection = await connections.Reads.OpenConnectionAsync(cancellationToken);
                await using var batch = new NpgsqlBatch(connection);
                // The batch is one implicit transaction, so the tenant setting does not outlive it.
                batch.BatchCommands.Add(Sql("SELECT set_config('app.tenant', $1, true)", tenant.Value));
                batch.BatchCommands.Add(command);
                await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
                await reader.NextResultAsync(cancellationToken);
                return await read(reader, cancellationToken);
            });
        }
        finally
        {
            share.Release();
        }
    }

    /// <summary>
    /// Runs a query across all tenants, without row-level security. It may be retried, so use it only for reads and idempotent writes.
    /// </summary>
    internal Task<T> AsSystemAsync<T>(
        NpgsqlBatchCommand command,
        Func<NpgsqlDataReader, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    ) => InTurnAsync(() => RepeatableAsync(connections.Store, () => SendAsync(command, read, cancellationToken)), cancellationToken);

    /// <summary>Runs a query that returns a revision number per tenant. The revision changes whenever the tenant's data changes.</summary>
    internal Task<IReadOnlyDictionary<TenantId, long>> RevisionsAsync(string query, CancellationToken cancellationToken) =>
        AsSystemAsync<IReadOnlyDictionary<TenantId, long>>(
            Sql(query),
            static async (rows, token) =>
            {
                var revisions = new Dictionary<TenantId, long>();
                while (await rows.ReadAsync(token)) revisions.Add(new(rows.GetString(0)), rows.GetInt64(1));
                return revisions;
            },
            cancellationToken);

    /// <summary>
    /// Returns an SQL aggregate that derives a revision by hashing the version expression of every row. Use it for tables without a
    /// revision column.
    /// </summary>
    internal static string RevisionOf(string version) =>
        $"('x' || left(md5(string_agg({version}, ',' ORDER BY {version})), 16))::bit(64)::bigint AS revision";

    /// <summary>Executes a write that returns rows, without retrying. If the response is lost, the outcome is unknown.</summary>
    internal Task<T> OnceAsync<T>(NpgsqlBatchCommand command, Func<NpgsqlDataReader, CancellationToken, Task<T>> read)
        => InTurnAsync(() => GuardAsync(() => SendAsync(command, read, CancellationToken.None)), CancellationToken.None);

    /// <summary>
    /// Executes a locking statement and then a write in one transaction, without retrying. The write sees everything that was committed
    /// before the lock was acquired.
    /// </summary>
    internal Task<T> OnceAsync<T>(NpgsqlBatchCommand locking, NpgsqlBatchCommand command, Func<NpgsqlDataReader, CancellationToken, Task<T>> read)
        => InTurnAsync(
            () => GuardAsync(async () =>
            {
                await using var connection = await connections.Store.OpenConnectionAsync(CancellationToken.None);
                await using var batch = new NpgsqlBatch(connection) { BatchCommands = { locking, command } };
                await using var reader = await batch.ExecuteReaderAsync(CancellationToken.None);
                await reader.NextResultAsync(CancellationToken.None);
                return await read(reader, CancellationToken.None);
            }),
            CancellationToken.None);

    /// <summary>Returns the reason that the database cannot accept writes, or null if it can.</summary>
    internal Task<string?> FindWriteProblemAsync(CancellationToken cancellationToken) =>
        connections.Writes.FindProblemAsync(connections.Store, cancellationToken);

    /// <summary>
    /// Executes the commands in one transaction and one round trip. Returns the number of rows affected by the first command.
    /// </summary>
    internal Task<int> WriteAsync(CancellationToken cancellationToken, params IReadOnlyList<NpgsqlBatchCommand> commands)
        => InTurnAsync(() => GuardAsync(async () =>
        {
            await using var connection = await connections.Store.OpenConnectionAsync(cancellationToken);
            await using var batch = new NpgsqlBatch(connection);
            foreach (var command in commands) batch.BatchCommands.Add(command);
            await batch.ExecuteNonQueryAsync(cancellationToken);
            return (int)batch.BatchCommands[0].RecordsAffected;
        }), cancellationToken);

    // Queue here instead of in the connection pool, whose timeout of a few seconds would look like a database outage.
    private async Task<T> InTurnAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken)
    {
        if (!await _turns.WaitAsync(LongestTurn, cancellationToken)) throw new StoreUnavailableException(
            "Too many requests are waiting for the database.");
        try
        {
            return await work();
        }
        finally
        {
            _turns.Release();
        }
    }

    private async Task<T> SendAsync<T>(
        NpgsqlBatchCommand command,
        Func<NpgsqlDataReader, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await connections.Store.OpenConnectionAsync(cancellationToken);
        await using var batch = new NpgsqlBatch(connection) { BatchCommands = { command } };
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return await read(reader, cancellationToken);
    }

    /// <summary>Creates a result reader that maps each row and returns a list.</summary>
    internal static Func<NpgsqlDataReader, CancellationToken, Task<IReadOnlyList<T>>> ListOf<T>(Func<NpgsqlDataReader, T> read) =>
        async (rows, token) => await ReadAllAsync(rows, read, token);

    /// <summary>Creates a result reader that maps each row and returns an immutable array.</summary>
    internal static Func<NpgsqlDataReader, CancellationToken, Task<ImmutableArray<T>>> ArrayOf<T>(Func<NpgsqlDataReader, T> read) =>
        async (rows, token) => [.. await ReadAllAsync(rows, read, token)];

    private static async Task<List<T>> ReadAllAsync<T>(NpgsqlDataReader rows, Func<NpgsqlDataReader, T> read, CancellationToken cancellationToken)
    {
        var all = new List<T>();
        while (await rows.ReadAsync(cancellationToken)) all.Add(read(rows));
        return all;
    }

    /// <summary>Creates a command with positional parameters.</summary>
    internal static NpgsqlBatchCommand Sql(string text, params IEnumerable<object?> parameters)
    {
        var command = new NpgsqlBatchCommand(text);
        foreach (var parameter in parameters)
            command.Parameters.Add(parameter as NpgsqlParameter ?? new() { Value = parameter ?? DBNull.Value });
        return command;
    }

    // After a database restart every pooled connection is dead, which is detected only on use. Clear the pool and retry once.
    private async Task<T> RepeatableAsync<T>(NpgsqlDataSource source, Func<Task<T>> work)
    {
        try
        {
            return await GuardAsync(work);
        }
        catch (StoreUnavailableException e) when (e.InnerException is not null)
        {
            // Not reached for a stalled server, where the first attempt may still be using the command.
            source.Clear();
            return await GuardAsync(work);
        }
    }

    private async Task<T> GuardAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await _stalls.RunAsync(work);
        }
        catch (Exception e)
            when (e is not OperationCanceledException && DatabaseFaults.IsDatabase(e) && DatabaseFaults.Of(e) is not DatabaseFault.Rejected)
        {
            connections.Writes.Note(e);
            throw new StoreUnavailableException($"The database cannot be reached or is temporarily rejecting requests: {connections.Place}.", e);
        }
    }
}
