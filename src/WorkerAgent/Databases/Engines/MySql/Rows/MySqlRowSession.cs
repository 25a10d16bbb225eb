using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Changes rows in MySQL or MariaDB (ADR 52). Each statement has its own <see cref="TableChange"/>, in order.</summary>
internal sealed class MySqlRowSession(
    Func<CancellationToken, Task<MySqlSession>> connect, TimeProvider time, CancellationToken cancellationToken) : IRowSession
{
    private const int MaxAttempts = 3;
    private const int RowHasChanged = 1020;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private MySqlSession? _session;

    public bool MayHaveCommitted { get; private set; }

    public IReadOnlyList<SqlResultTable> QueryResults { get; private set; } = [];

    public IReadOnlyList<StatementResult> StatementResults { get; private set; } = [];

    /// <summary>The limit for each of <see cref="StatementResults"/>, or null if they are not needed.</summary>
    internal int? MaxResultRows { get; init; }

    internal TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether a change or undo fails if a foreign key is known to lead to a table that the user cannot read.</summary>
    internal bool RefusesUnseenCascades { get; init; }

    public Task<RowPreview> PreviewAsync(IReadOnlyList<SqlStatement> statements, bool rehearsesUndo)
    {
        return RowPreview.CreateAsync(RunAsync, RepeatAsync, time, cancellationToken);

        Task<List<TableChange>> RunAsync() => ChangeAsync(statements, isTrial: true, (_, changes) => Task.FromResult(changes));

        async Task<SavedRows> RepeatAsync() => rehearsesUndo ? await RehearseAsync(statements) : new(await RunAsync(), new());
    }

    public Task<SavedRows> RehearseAsync(IReadOnlyList<SqlStatement> statements) => ChangeAsync(statements, isTrial: true, RehearseAsync);

    public Task<(SavedRows Saved, CommitOutcome? Outcome)> ApplyAsync(
        IReadOnlyList<SqlStatement> statements, UndoExemptions exemptions, Func<SavedRows, Task<bool>> confirm) =>
        ChangeAsync<(SavedRows, CommitOutcome?)>(statements, isTrial: false, async (_, changes) =>
        {
            var unseen = UnseenCascadeFormatter.ListTables(changes);
            var saved = new SavedRows(changes, exemptions with { UnseenCascadeTables = unseen.Count == 0 ? null : unseen });
            return (saved, await confirm(saved) ? await CommitAsync(saved) : null);
        });

    public Task<(List<RowUndo> Undos, CommitOutcome? Outcome)> UndoAsync(IEnumerable<SavedRows> records, Func<List<RowUndo>, bool> confirm) =>
        RunTransactionAsync<(List<RowUndo>, CommitOutcome?)>(needsSnapshot: false, async connection =>
        {
            var undoer = new MySqlRowUndoer(connection, new(connection, RefusesUnseenCascades));
            var undos = new List<RowUndo>();
            foreach (var saved in records)
                undos.Add(await undoer.UndoAsync(saved));
            return (undos, confirm(undos) ? await CommitAsync(new([.. undos.SelectMany(undo => undo.Changes)], new())) : null);
        });

    public async ValueTask DisposeAsync()
    {
        await (_session?.DisposeAsync() ?? ValueTask.CompletedTask);
        _session = null;
    }

    internal static bool IsRace(MySqlException error) => error is { ErrorCode: MySqlErrorCode.LockDeadlock } or { Number: RowHasChanged };

    private static async Task<SavedRows> RehearseAsync(MySqlRowUndoer undoer, List<TableChange> changes)
    {
        var saved = new SavedRows(changes, new());
        if (saved.Serialize().Length > SavedObject.MaxBytes)
            throw RowChangeException.ForTooManyBytes();
        try
        {
            var tried = saved with { Changes = changes.FindAll(change => !change.IsUntried) };
            var undo = await undoer.UndoAsync(tried);
            return undo.Conflicts.Count == 0 && await undoer.HasStateAsync(tried, isAfter: false, comparesComputed: true)
                ? saved
                : throw new RowChangeException("a trial of the undo did not restore the rows exactly");
        }
        catch (MySqlException error) when (error.SqlState is not null && !IsRace(error))
        {
            throw new RowChangeException("the change cannot be undone automatically", error);
        }
    }

    private async Task<T> ChangeAsync<T>(IReadOnlyList<SqlStatement> statements, bool isTrial, Func<MySqlRowUndoer, List<TableChange>, Task<T>> use)
    {
        var parts = MySqlScriptRunner.Parse(statements, schema: null);
        var result = await RunTransactionAsync(parts.Exists(part => part.Change is { } change && MySqlRowCapture.Inserts(change)), async connection =>
        {
            var catalog = new MySqlCatalog(connection, RefusesUnseenCascades);
            var script = new MySqlScriptRunner(connection, catalog, statements, isTrial) { MaxResultRows = MaxResultRows };
            await script.PrepareAsync();
            var (start, zoneOffset) = await connection.ReadClockAsync();
            var changes = await script.ExecuteAsync();
            QueryResults = script.QueryResults;
            StatementResults = script.StatementResults;
            var clock = new ExecutionClock(start, (await connection.ReadClockAsync()).Now, zoneOffset);
            return await use(new(connection, catalog), [.. changes.Where(each => each.Rows.Count > 0).Select(each => each with { Clock = clock })]);
        });

        // A rollback keeps variables and settings, but each run of the script must start without them.
        if (parts.Exists(part => part.Kind == MySqlPartKind.Setting))
            await DisposeAsync();
        return result;
    }

    private async Task<T> RunTransactionAsync<T>(bool needsSnapshot, Func<MySqlRowConnection, Task<T>> work)
    {
        for (var attempt = 1; ; attempt++)
        {
            _session ??= await connect(cancellationToken);
            using var deadline = new CancellationTokenSource(TransactionTimeout, time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            try
            {
                var connection = new MySqlRowConnection(_session, stop.Token);
                await connection.BeginAsync(needsSnapshot, Math.Max((long)TransactionTimeout.TotalSeconds, 10));
                var result = await work(connection);
                await (_session?.ExecuteAsync("ROLLBACK", cancellationToken) ?? Task.CompletedTask);
                return result;
            }
            catch (Exception error)
            {
                // Closing the connection rolls back, and drops the settings that a failed statement has left.
                await DisposeAsync();
                if (error is OperationCanceledException && !cancellationToken.IsCancellationRequested)
                    throw new RowChangeException("the change takes too long to preview and save");
                var mayPass = error is RowChangeException { MayBeRace: true } || (error is MySqlException failure && IsRace(failure));
                if (!mayPass || attempt == MaxAttempts)
                    throw;
            }
        }
    }

    private async Task<CommitOutcome> CommitAsync(SavedRows saved)
    {
        cancellationToken.ThrowIfCancellationRequested();
        MayHaveCommitted = true;
        using var deadline = new CancellationTokenSource(RowLimits.CommitTimeout, time);
        try
        {
            await _session!.CommitAsync(deadline.Token);
            return CommitOutcome.Committed;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            await DisposeAsync();
            return await ResolveCommitAsync(saved);
        }
    }

    /// <summary>The server keeps no record of a transaction's outcome, so the rows must tell.</summary>
    private async Task<CommitOutcome> ResolveCommitAsync(SavedRows saved)
    {
        using var deadline = new CancellationTokenSource(RowLimits.CommitTimeout, time);
        while (!deadline.IsCancellationRequested)
        {
            try
            {
                await using var session = await connect(deadline.Token);
                var connection = new MySqlRowConnection(session, deadline.Token);
                await connection.BeginAsync(needsSnapshot: false, idleSeconds: 10);
                var undoer = new MySqlRowUndoer(connection, new(connection));
                if (await undoer.HasStateAsync(saved, isAfter: true))
                    return CommitOutcome.Committed;
                return await undoer.HasStateAsync(saved, isAfter: false) ? CommitOutcome.NotCommitted : CommitOutcome.Unknown;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                // No failure to ask may be reported as a failure to commit.
                await Task.Delay(RetryDelay, time, CancellationToken.None);
            }
        }

        return CommitOutcome.Unknown;
    }
}
