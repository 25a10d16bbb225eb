using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Runs a step's changes to rows, and the settings and queries between them, in their written order.</summary>
/// <param name="maxResultRows">The limit for each of <see cref="StatementResults"/>, or null to keep only excerpts of queries.</param>
internal sealed class RowScriptRunner(RowTransaction transaction, IReadOnlyList<SqlStatement> statements, int? maxResultRows)
{
    private const int MaxBatchSize = 128;

    private readonly RowSettings _settings = new(transaction.Writer);
    private readonly SortedDictionary<int, RowStatement> _changes = [];
    private readonly Dictionary<string, RowStatement> _shapes = new(StringComparer.Ordinal);

    internal List<SqlResultTable> QueryResults { get; } = [];

    internal List<StatementResult> StatementResults { get; } = [];

    /// <summary>Creates any temporary table, which the later statements need to be planned. Returns the statements that change rows.</summary>
    internal async Task<List<RowStatement>> PrepareAsync()
    {
        foreach (var (index, statement) in statements.Index())
        {
            if (PostgresRowScript.SetsSearchPath(statement.Text))
            {
                await _settings.ApplyAsync(statement);
                _shapes.Clear();
            }
            else if (PostgresStagingTable.IsCreatedBy(statement.Text))
            {
                await transaction.Writer.ExecuteAsync(statement.Text, statement.Values);
                _shapes.Clear();
            }
            else if (!PostgresRowScript.IsSettingOrQuery(statement.Text))
            {
                _changes[index] = await SqlErrorReporter.TrackAsync(index, PrepareChangeAsync(statement));
            }
        }

        if (_changes.Count == 0)
            throw new RowChangeException(RowStatement.NoChangeMessage);
        if (_settings.HasChanges)
            await ReloadTargetsAsync();
        return [.. _changes.Values];
    }

    /// <summary>Returns the keys that the changes reported.</summary>
    internal async Task<List<(RowTable Table, string?[] Row)>> ExecuteAsync(int maxKeys)
    {
        var keys = new List<(RowTable Table, string?[] Row)>();
        var index = 0;
        while (index < statements.Count)
            await SqlErrorReporter.TrackAsync(() => Math.Min(index, statements.Count - 1), ExecuteNextAsync());

        // Deferred triggers still get the settings, as they would at COMMIT.
        if (_settings.HasChanges)
            await transaction.Writer.ExecuteAsync("SET CONSTRAINTS ALL IMMEDIATE");
        await _settings.RestoreAsync();
        return keys;

        async Task ExecuteNextAsync()
        {
            if (maxResultRows is { } maxRows)
            {
                CompleteStatement(await ExecuteWithResultAsync(index, statements[index], maxRows));
            }
            else if (ListBatch(index, keys.Count) is [_, ..] batch)
            {
                await RowStatement.ExecuteAsync(transaction.Writer, batch, CompleteStatement);
            }
            else
            {
                await ExecuteAsync(index, statements[index]);
                CompleteStatement([]);
            }
        }

        void CompleteStatement(IEnumerable<string?[]> rows)
        {
            keys.AddRange(rows.Select(row => (_changes[index].Targets[0], row)));
            if (keys.Count > maxKeys)
                throw RowChangeException.ForTooManyRows();
            index++;
        }
    }

    /// <summary>Statements that differ only in their literals share the plan of the first one.</summary>
    private async Task<RowStatement> PrepareChangeAsync(SqlStatement statement)
    {
        var shape = statement.Import is null ? PostgresRowScript.FindShape(statement.Text) : null;
        if (shape is not null && _shapes.TryGetValue(shape, out var known))
            return known with { Statement = statement };
        var change = await RowStatement.PrepareAsync(transaction, statement, maxResultRows > 0);
        if (shape is not null)
            _shapes[shape] = change;
        return change;
    }

    /// <summary>
    /// Lists the next statements that return keys. The server finishes a batch even if it has too many rows, so batches start small, and grow
    /// only while the statements change few rows.
    /// </summary>
    private List<RowStatement> ListBatch(int start, int keyCount)
    {
        var size = keyCount > RowLimits.MaxRows ? 1 : Math.Min(start + 1, MaxBatchSize);
        var next = Enumerable.Range(start, size).Select(index => _changes.GetValueOrDefault(index));
        return [.. next.TakeWhile(change => change is { ReturnsKeys: true }).OfType<RowStatement>()];
    }

    private async Task ExecuteAsync(int index, SqlStatement statement)
    {
        if (_changes.TryGetValue(index, out var change))
            await change.ExecuteAsync(transaction.Writer);
        else if (PostgresRowScript.FindSetting(statement.Text) is not null)
            await _settings.ApplyAsync(statement);
        else if (!PostgresStagingTable.IsCreatedBy(statement.Text))
            QueryResults.Add(await transaction.Writer.QueryExcerptAsync($"Query {QueryResults.Count + 1}", statement.Text, statement.Values));
    }

    private async Task<IEnumerable<string?[]>> ExecuteWithResultAsync(int index, SqlStatement statement, int maxRows)
    {
        if (_changes.TryGetValue(index, out var change))
        {
            var (keys, result) = await change.ExecuteWithResultAsync(transaction.Writer, maxRows);
            StatementResults.Add(result);
            return keys;
        }

        if (PostgresRowScript.IsCheckingQuery(statement.Text))
        {
            StatementResults.Add(await transaction.Writer.QueryResultAsync(statement, maxRows));
            return [];
        }

        await ExecuteAsync(index, statement);
        StatementResults.Add(new());
        return [];
    }

    /// <summary>The names of the columns' types depend on the search path.</summary>
    private async Task ReloadTargetsAsync()
    {
        await _settings.RestoreAsync();
        transaction.Tables.Clear();
        foreach (var targets in _changes.Values.Select(change => change.Targets))
        {
            for (var i = 0; i < targets.Count; i++)
                targets[i] = await transaction.Tables.ReadAsync(targets[i].Name);
        }
    }
}
