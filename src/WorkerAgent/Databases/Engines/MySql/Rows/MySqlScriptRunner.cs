using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Runs a step's changes to rows, and the settings and queries between them, in their written order.</summary>
/// <param name="isTrial">Whether the transaction will be rolled back.</param>
internal sealed class MySqlScriptRunner(MySqlRowConnection connection, MySqlCatalog catalog, IReadOnlyList<SqlStatement> statements, bool isTrial)
{
    private readonly Dictionary<int, MySqlRowCapture> _captures = [];
    private readonly List<TableChange> _changes = [];
    private List<MySqlScriptPart> _parts = [];
    private int _rowCount;

    internal List<SqlResultTable> QueryResults { get; } = [];

    internal List<StatementResult> StatementResults { get; } = [];

    /// <summary>The limit for each of <see cref="StatementResults"/>, or null to keep only excerpts of queries.</summary>
    internal int? MaxResultRows { get; init; }

    private bool FollowsUntried { get; set; }

    /// <param name="schema">The only schema that <c>USE</c> may select, or null for any.</param>
    internal static List<MySqlScriptPart> Parse(IReadOnlyList<SqlStatement> statements, string? schema) =>
        MySqlRowScript.Parse([.. statements.Select(each => each.Text)], schema, out var obstacle) ?? throw new RowChangeException(obstacle!);

    /// <summary>Makes all checks that need no row, so that no lock is held during them.</summary>
    internal async Task PrepareAsync()
    {
        _parts = Parse(statements, connection.Schema);
        await ForEachAsync(0, statements.Count, async index =>
        {
            if (_parts[index].Change is { } change)
                _captures[index] = await MySqlRowCapture.PrepareAsync(connection, catalog, statements[index], change);
            else if (_parts[index].Kind is MySqlPartKind.Query or MySqlPartKind.Setting)
                await catalog.RefuseStoredCodeAsync(statements[index].Text);
        });
    }

    /// <summary>Returns the effect of each change.</summary>
    internal async Task<List<TableChange>> ExecuteAsync()
    {
        for (var start = 0; start < statements.Count;)
        {
            var captures = ListBatch(start);
            var count = Math.Max(captures.Count, 1);
            if (count > 1 && await MySqlRowBatch.TryCreateAsync(connection, captures) is { } batch)
                await ExecuteBatchAsync(start, count, batch);
            else
                await ForEachAsync(start, count, ExecuteStatementAsync);
            start += count;
        }

        return _changes;
    }

    /// <summary>Lists the next statements that name a row of the same table.</summary>
    private List<MySqlRowCapture> ListBatch(int start)
    {
        if (FollowsUntried || !_captures.TryGetValue(start, out var first))
            return [];
        var next = Enumerable.Range(start, MySqlRowBatch.MaxSize).Select(index => _captures.GetValueOrDefault(index));
        var similar = next.TakeWhile(capture => capture is { NamesRow: true } && capture.Table.Name == first.Table.Name);
        return [.. similar.OfType<MySqlRowCapture>()];
    }

    private async Task ExecuteBatchAsync(int start, int count, MySqlRowBatch batch)
    {
        var before = await batch.ReadAsync();
        var counts = new long[count];
        await ForEachAsync(start, count, async index => counts[index - start] = await _captures[index].ExecuteAsync([.. before[index - start]]));
        var after = await batch.ReadAsync();
        await ForEachAsync(start, count, index =>
        {
            var number = index - start;
            AddChange(_captures[index], _captures[index].Compare([.. before[number]], [.. after[number]], counts[number]));
            return Task.CompletedTask;
        });
    }

    private async Task ExecuteStatementAsync(int index)
    {
        if (_captures.TryGetValue(index, out var capture))
            AddChange(capture, await (isTrial ? capture.TryAsync(FollowsUntried) : capture.RunAsync()));
        else if (MaxResultRows is null)
            await ExecutePartAsync(index, statements[index], _parts[index]);
        else
            await ExecuteWithResultAsync(index, statements[index], _parts[index]);
    }

    private Task ExecutePartAsync(int index, SqlStatement statement, MySqlScriptPart part) => part.Kind switch
    {
        MySqlPartKind.Setting => SetAsync(statement),
        MySqlPartKind.Query => QueryAsync(statement),
        MySqlPartKind.RowCount => CountRowsAsync(_captures[index - 1], part.Name!),
        _ => Task.CompletedTask,
    };

    private async Task ExecuteWithResultAsync(int index, SqlStatement statement, MySqlScriptPart part)
    {
        switch (part.Kind)
        {
            case MySqlPartKind.Query:
                StatementResults.Add(new(Table: await connection.QueryTableAsync(statement, MaxResultRows!.Value, RowLimits.MaxBytes)));
                break;
            case MySqlPartKind.RowCount:
                var count = connection.IsWrapped ? _captures[index - 1].AffectedRows : _captures[index - 1].MatchedRows;
                StatementResults.Add(new(Table: CreateCountTable(null, part.Name!, count ?? 0)));
                break;
            default:
                await ExecutePartAsync(index, statement, part);
                StatementResults.Add(new(0));
                break;
        }
    }

    private static SqlResultTable CreateCountTable(string? title, string column, long count) =>
        new(title, [new(column, "number")], [[count.ToString(CultureInfo.InvariantCulture)]], Continues: false, Truncated: false);

    private async Task ForEachAsync(int start, int count, Func<int, Task> run)
    {
        foreach (var index in Enumerable.Range(start, count))
        {
            try
            {
                await SqlErrorReporter.TrackAsync(() => index, run(index));
            }
            catch (RowChangeException error) when (statements.Count > 1)
            {
                error.StatementNumber = index + 1;
                throw;
            }
        }
    }

    private void AddChange(MySqlRowCapture capture, TableChange? change)
    {
        _changes.Add(change ?? throw RowChangeException.ForUnknownRows());
        FollowsUntried |= change.IsUntried;
        _rowCount += change.Rows.Count;
        if (_rowCount > RowLimits.MaxRows)
            throw RowChangeException.ForTooManyRows();
        if (MaxResultRows is not null)
            StatementResults.Add(new(capture.MatchedRows ?? 0));
    }

    private async Task SetAsync(SqlStatement statement)
    {
        if (FollowsUntried && SqlStatementAnalyzer.ListWords(statement.Text, MySqlEngine.Instance).Contains("select"))
            throw new RowChangeException("its value may depend on an insert that cannot be tried without using up AUTO_INCREMENT values");

        await connection.ExecuteAsync(statement);
        if (isTrial)
            await connection.LimitLockWaitsAsync();
    }

    private async Task QueryAsync(SqlStatement statement) =>
        QueryResults.Add(await connection.QueryExcerptAsync(FormatTitle() + (FollowsUntried ? " (without the inserted rows)" : ""), statement));

    private Task CountRowsAsync(MySqlRowCapture previous, string column)
    {
        if (previous.AffectedRows is { } count)
            QueryResults.Add(CreateCountTable(FormatTitle(), column, count));
        return Task.CompletedTask;
    }

    private string FormatTitle() => FormattableString.Invariant($"Query {QueryResults.Count + 1}");
}
