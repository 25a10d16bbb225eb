using System.Collections.Concurrent;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Notifications;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>Runs single statements outside the append lanes and turns a database that is away into <see cref="StoreUnavailableException"/>.</summary>
internal sealed class DatabaseReads(StorageConnections connections) : IDisposable
{
    // Covers the sessions that wake together after a start: ten thousand, each with a few reads.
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

    /// <summary>Whom notifications are written for.</summary>
    internal NoticeRouting Notices => connections.Options.Notices;

    /// <summary>Says that audited changes were stored.</summary>
    internal void Changed(params IReadOnlyList<AuditEntry> audit)
    {
        if (connections.Options.Changed is not { } tell) return;
        foreach (var entry in audit)
        {
            if (ChangeTypes.Of(entry) is { } change) tell(entry.Tenant, change);
        }
    }

    /// <summary>Reads as one tenant: row-level security shows nothing else. No tenant gets more than half of the connections.</summary>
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
                // One implicit transaction: the setting ends with it.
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

    /// <summary>Reads for grains, of whatever tenant; or a write that does no harm twice.</summary>
    internal Task<T> AsSystemAsync<T>(
        NpgsqlBatchCommand command,
        Func<NpgsqlDataReader, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    ) => InTurnAsync(() => RepeatableAsync(connections.Store, () => SendAsync(command, read, cancellationToken)), cancellationToken);

    /// <summary>Reads a number for each tenant, with which its data changes.</summary>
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

    /// <summary>The revision of rows that have no other: a number made of what changes with each of them.</summary>
    internal static string RevisionOf(string version) =>
        $"('x' || left(md5(string_agg({version}, ',' ORDER BY {version})), 16))::bit(64)::bigint AS revision";

    /// <summary>A write that answers with rows and is sent once: when its answer is lost, nobody knows how it ended.</summary>
    internal Task<T> OnceAsync<T>(NpgsqlBatchCommand command, Func<NpgsqlDataReader, CancellationToken, Task<T>> read)
        => InTurnAsync(() => GuardAsync(() => SendAsync(command, read, CancellationToken.None)), CancellationToken.None);

    /// <summary>
    /// The same behind a statement that takes a lock, in one transaction: the write sees what was committed before the lock was had.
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

    /// <summary>Why the database cannot write now, in words; null when it can.</summary>
    internal Task<string?> FindWriteProblemAsync(CancellationToken cancellationToken) =>
        connections.Writes.FindProblemAsync(connections.Store, cancellationToken);

    /// <summary>Writes in one transaction and one round trip; answers the rows that the first command changed.</summary>
    internal Task<int> WriteAsync(CancellationToken cancellationToken, params IReadOnlyList<NpgsqlBatchCommand> commands)
        => InTurnAsync(() => GuardAsync(async () =>
        {
            await using var connection = await connections.Store.OpenConnectionAsync(cancellationToken);
            await using var batch = new NpgsqlBatch(connection);
            foreach (var command in commands) batch.BatchCommands.Add(command);
            await batch.ExecuteNonQueryAsync(cancellationToken);
            return (int)batch.BatchCommands[0].RecordsAffected;
        }), cancellationToken);

    // Not in the pool, which gives a waiter up after seconds as if the server were away.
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

    /// <summary>Reads all rows, each by itself.</summary>
    internal static Func<NpgsqlDataReader, CancellationToken, Task<IReadOnlyList<T>>> ListOf<T>(Func<NpgsqlDataReader, T> read) =>
        async (rows, token) => await ReadAllAsync(rows, read, token);

    /// <summary>The same as an array.</summary>
    internal static Func<NpgsqlDataReader, CancellationToken, Task<ImmutableArray<T>>> ArrayOf<T>(Func<NpgsqlDataReader, T> read) =>
        async (rows, token) => [.. await ReadAllAsync(rows, read, token)];

    private static async Task<List<T>> ReadAllAsync<T>(NpgsqlDataReader rows, Func<NpgsqlDataReader, T> read, CancellationToken cancellationToken)
    {
        var all = new List<T>();
        while (await rows.ReadAsync(cancellationToken)) all.Add(read(rows));
        return all;
    }

    /// <summary>A statement with its parameters in order.</summary>
    internal static NpgsqlBatchCommand Sql(string text, params IEnumerable<object?> parameters)
    {
        var command = new NpgsqlBatchCommand(text);
        foreach (var parameter in parameters)
            command.Parameters.Add(parameter as NpgsqlParameter ?? new() { Value = parameter ?? DBNull.Value });
        return command;
    }

    // After a restart of the server every pooled connection is dead, and only using it shows that.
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
