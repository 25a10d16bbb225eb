using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Changes rows in PostgreSQL, on two connections (ADR 43).</summary>
internal sealed class RowChangeSession(
    Func<CancellationToken, Task<NpgsqlConnection>> connect, TimeProvider time, CancellationToken cancellationToken) : IRowSession
{
    private const int MaxDeadlocks = 5;
    private const int MaxHurriedAttempts = 10;
    private const int MaxAttempts = 500;

    private readonly CommitResolver _resolver = new(connect, time);
    private readonly List<RowConnection> _connections = [];

    internal TimeSpan StatementTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="RowSessionOptions.IsHurried"/>
    internal bool IsHurried { get; init; }

    /// <inheritdoc cref="RowConnection.OpenImport"/>
    internal Func<SqlImport, ImportFile>? OpenImport { get; init; }

    public bool MayHaveCommitted { get; private set; }

    public IReadOnlyList<SqlResultTable> QueryResults { get; private set; } = [];

    public IReadOnlyList<StatementResult> StatementResults { get; private set; } = [];

    /// <summary>The limit for each of <see cref="StatementResults"/>, or null if they are not needed.</summary>
    internal int? MaxResultRows { get; init; }

    public Task<RowPreview> PreviewAsync(IReadOnlyList<SqlStatement> statements, bool rehearsesUndo)
    {
        return RowPreview.CreateAsync(RunAsync, RepeatAsync, time, cancellationToken);

        Task<List<TableChange>> RunAsync() => RunTransactionAsync(capture => capture.RunAsync(statements));

        async Task<SavedRows> RepeatAsync()
        {
            // Audit triggers also record the client's port or process.
            _connections.Reverse();
            return rehearsesUndo ? await RehearseAsync(statements) : new(await RunAsync(), new());
        }
    }

    public Task<SavedRows> RehearseAsync(IReadOnlyList<SqlStatement> statements) => RunTransactionAsync(async capture =>
    {
        var saved = new SavedRows(await capture.RunAsync(statements), new());
        if (saved.Serialize().Length > SavedObject.MaxBytes)
            throw RowChangeException.ForTooManyBytes();
        if (saved.Changes.FirstOrDefault(change => change.HasUncertainInserts) is { } uncertain)
            throw RowChangeException.ForTriggerRows(uncertain.Table);
        try
        {
            var undo = await new RowUndoer(capture, saved, isRehearsal: true).UndoAsync();
            return undo.Conflicts is [var conflict, ..]
                ? throw new RowChangeException($"the change cannot be undone without changing other rows of {conflict.Table.Name}")
                : saved with { Exemptions = undo.Exemptions };
        }
        catch (PostgresException error) when (error is { IsTransient: false, InvariantSeverity: "ERROR" })
        {
            throw new RowChangeException("the change cannot be undone automatically", error);
        }
    });

    public Task<(SavedRows Saved, CommitOutcome? Outcome)> ApplyAsync(
        IReadOnlyList<SqlStatement> statements, UndoExemptions exemptions, Func<SavedRows, Task<bool>> confirm) =>
        RunTransactionAsync<(SavedRows, CommitOutcome?)>(async capture =>
        {
            var saved = await SavedRowMatcher.CreateRecordAsync(capture.Transaction, await capture.RunAsync(statements), exemptions);
            return (saved, await confirm(saved) ? await CommitAsync(capture.Transaction, saved) : null);
        });

    public async Task<(List<RowUndo> Undos, CommitOutcome? Outcome)> UndoAsync(IEnumerable<SavedRows> records, Func<List<RowUndo>, bool> confirm)
    {
        var committed = new List<SavedRows>();
        foreach (var saved in records)
        {
            var outcome = saved.PendingTransaction is { } id ? await _resolver.ResolveAsync(id, null, cancellationToken) : CommitOutcome.Committed;
            if (outcome is null)
                throw new RowChangeException("the database has not confirmed that the step's transaction has ended. Try again later");
            if (outcome != CommitOutcome.NotCommitted)
                committed.Add(saved);
        }

        return await RunTransactionAsync<(List<RowUndo>, CommitOutcome?)>(async capture =>
        {
            var undos = new List<RowUndo>();
            foreach (var saved in committed)
                undos.Add(await new RowUndoer(capture, await RowOriginClassifier.UpgradeAsync(capture.Transaction.Writer, saved)).UndoAsync());
            if (!confirm(undos))
                return (undos, null);
            var exemptions = undos.LastOrDefault()?.Exemptions ?? new();
            var last = await SavedRowMatcher.CreateRecordAsync(capture.Transaction, await capture.ListChangesAsync(), exemptions);
            return (undos, await CommitAsync(capture.Transaction, last));
        });
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
            await connection.DisposeAsync();
        _connections.Clear();
    }

    private async Task<CommitOutcome> CommitAsync(RowTransaction transaction, SavedRows saved)
    {
        cancellationToken.ThrowIfCancellationRequested();
        MayHaveCommitted = true;
        var isCommitted = await transaction.TryCommitAsync();
        await DisposeAsync();
        if (isCommitted)
            return CommitOutcome.Committed;
        return await _resolver.ResolveAsync(transaction.Id, saved, cancellationToken) ?? CommitOutcome.Unknown;
    }

    private async Task<T> RunTransactionAsync<T>(Func<RowCapture, Task<T>> work)
    {
        while (_connections.Count < 2)
            _connections.Add(new(await connect(cancellationToken), cancellationToken) { OpenImport = OpenImport });
        var started = time.GetTimestamp();
        var deadlocks = 0;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await using var transaction = new RowTransaction(_connections[0], _connections[1]);
                await transaction.BeginAsync(StatementTimeout);
                var capture = new RowCapture(transaction) { MaxResultRows = MaxResultRows };
                var result = await work(capture);
                QueryResults = capture.QueryResults;
                StatementResults = capture.StatementResults;
                return result;
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.SerializationFailure && CanRetry(attempt, started))
            {
                // Another transaction changed one of the rows after the snapshot was taken.
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.DeadlockDetected && deadlocks + 1 < MaxDeadlocks)
            {
                deadlocks++;
            }
        }
    }

    private bool CanRetry(int attempt, long started) =>
        attempt < (IsHurried ? MaxHurriedAttempts : MaxAttempts) && time.GetElapsedTime(started) < StatementTimeout;
}
