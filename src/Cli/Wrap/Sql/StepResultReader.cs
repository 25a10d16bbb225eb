using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>Reads the result of one step, and divides it among the step's statements. The server limits it to 16 MiB.</summary>
internal sealed class StepResultReader(CallContext context)
{
    private readonly List<ResultTable> _tables = [];
    private readonly HashSet<int> _truncatedTables = [];

    /// <summary>The results of the statements that have succeeded.</summary>
    internal List<StatementResult> Statements { get; } = [];

    /// <summary>The messages that follow those statements, such as an error.</summary>
    internal StatementResult Rest { get; private set; } = StatementResult.Empty;

    /// <summary>The number of the statement that has failed, if the worker knows it.</summary>
    internal long? FailedStatement { get; private set; }

    /// <inheritdoc cref="ICallResult.Damage"/>
    internal string? Damage { get; private set; }

    internal async Task ReadAsync(long run, long step)
    {
        try
        {
            Divide(await ReadPagesAsync(run, step));
        }
        catch (CliFailureException error) when (error.Code == ApiError.NoResult)
        {
            // The caller notices that statements are missing.
        }
    }

    /// <summary>The database's own lines have two spaces after their label, as in <c>NOTICE:  text</c>.</summary>
    private static bool IsFromCavra(string message) =>
        message.Split(": ", 2) is ["Warning" or "Note", [not ' ', ..]];

    private static bool HasLostBytes(ResultTable table) => table.Columns.Index().Where(column => column.Item.Type == "binary")
        .Any(column => table.Rows.Exists(row => row[column.Index]?.Contains('\uFFFD', StringComparison.Ordinal) == true));

    /// <summary>Returns the last page.</summary>
    private async Task<SqlResultPage> ReadPagesAsync(long run, long step)
    {
        for (var number = 1; ; number++)
        {
            var page = await context.Api.Client.Executions[run].Steps[step].Result.GetAsync(new() { Page = number }, context.Api.CancellationToken);
            foreach (var table in page.Tables)
                AddTable(table);
            if (!page.HasMore)
                return page;
        }
    }

    private void AddTable(SqlResultTable table)
    {
        if (!table.Continues)
            _tables.Add(new(table.Columns, []));
        if (table.Truncated)
            _truncatedTables.Add(_tables.Count - 1);

        // The generated model reads null as an empty string.
        var rows = ApiValue.From(table)["rows"].Items;
        _tables[^1].Rows.AddRange(rows.Select(row => row.Items.Select(cell => cell.IsString ? cell.Text : null).ToArray()));
    }

    private void Divide(SqlResultPage page)
    {
        var omitted = (int)(page.OmittedMessages ?? 0);
        if (omitted > 0)
            context.Notify(FormattableString.Invariant($"the database's first {omitted} messages were dropped"));
        foreach (var note in page.Messages.Where(IsFromCavra))
            context.Notify(note);

        var tableStart = 0;
        var messageStart = 0;
        foreach (var statement in page.Statements)
        {
            var tableEnd = (int)statement.TableEnd;
            var messageEnd = Math.Max(0, (int)statement.MessageEnd - omitted);
            Statements.Add(new(statement.RowCount, _tables[tableStart..tableEnd], SelectMessages(messageStart..messageEnd)));
            tableStart = tableEnd;
            messageStart = messageEnd;
        }

        Rest = new(null, [], SelectMessages(messageStart..)) { ErrorCode = page.ErrorCode };
        FailedStatement = page.FailedStatement;

        // The tables after those of the statements show the changed rows, which no client prints.
        if (_truncatedTables.Any(table => table < tableStart))
            Damage = "its rows exceed the database's max_result_rows, 16 MiB, or 256 KiB in one row, and were cut";
        else if (_tables.Take(tableStart).Any(HasLostBytes))
            Damage = "its rows have binary values, and only UTF-8 text arrives unchanged";

        List<string> SelectMessages(Range range) => [.. page.Messages.Take(range).Where(message => !IsFromCavra(message))];
    }
}
