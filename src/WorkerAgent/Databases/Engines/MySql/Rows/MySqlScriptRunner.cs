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

    internal List<SqlResultTable> QueryResults { get; } = [];

    internal List<StatementResult> StatementResults { get; } = [];

    /// <summary>The limit for each of <see cref="StatementResults"/>, or null to keep only excerpts of queries.</summary>
    internal int? MaxResultRows { get; init; }

    private bool FollowsUntried => _changes.Exists(change => change.IsUntried);

    /// <param name="schema">The only schema that <c>USE</c> may select, or null for any.</param>
    internal static List<MySqlScriptPart> Parse(IReadOnlyList<SqlStatement> statements, string? schema) =>
        MySqlRowScript.Parse([.. statements.Select(each => each.Text)], schema, out var obstacle) ?? throw new RowChangeException(obstacle!);

    /// <summary>Makes all checks that need no row, so that no lock is held during them.</summary>
    internal async Task PrepareAsync()
    {
        _parts = Parse(statements, connection.Schema);
        await ForEachAsync(async (index, statement, part) =>
        {
            if (part.Change is { } change)
                _captures[index] = await MySqlRowCapture.PrepareAsync(connection, catalog, statement, change);
            else if (part.Kind is MySqlPartKind.Query or MySqlPartKind.Setting)
                await catalog.RefuseStoredCodeAsync(statement.Text);
        });
    }

    /// <summary>Returns the effect of each change.</summary>
    internal async Task<List<TableChange>> ExecuteAsync()
    {
        await ForEachAsync(MaxResultRows is null ? ExecutePartAsync : ExecuteWithResultAsync);
        return _changes;
    }

    private Task ExecutePartAsync(int index, SqlStatement statement, MySqlScriptPart part) => part.Kind switch
    {
        MySqlPartKind.Change => ChangeAsync(_captures[index]),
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
                StatementResults.Add(new(_captures.GetValueOrDefault(index)?.MatchedRows ?? 0));
                break;
        }
    }

    private static SqlResultTable CreateCountTable(string? title, string column, long count) =>
        new(title, [new(column, "number")], [[count.ToString(CultureInfo.InvariantCulture)]], Continues: false, Truncated: false);

    private async Task ForEachAsync(Func<int, SqlStatement, MySqlScriptPart, Task> run)
    {
        foreach (var (index, statement) in statements.Index())
        {
            try
            {
                await SqlErrorReporter.TrackAsync(index, RunAsync(index, statement));
            }
            catch (RowChangeException error) when (statements.Count > 1)
            {
                error.StatementNumber = index + 1;
                throw;
            }
        }

        async Task<bool> RunAsync(int index, SqlStatement statement)
        {
            await run(index, statement, _parts[index]);
            return true;
        }
    }

    private async Task ChangeAsync(MySqlRowCapture capture)
    {
        _changes.Add(await (isTrial ? capture.TryAsync(FollowsUntried) : capture.RunAsync()) ?? throw RowChangeException.ForUnknownRows());
        if (_changes.Sum(change => change.Rows.Count) > RowLimits.MaxRows)
            throw RowChangeException.ForTooManyRows();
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
