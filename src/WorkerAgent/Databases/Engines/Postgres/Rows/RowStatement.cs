using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>
/// A statement that the server has confirmed to change rows. If it can be a subquery, it also returns the keys of those rows, which avoids a
/// scan, and stops at the first row above the limit.
/// </summary>
/// <param name="Targets">The tables that it names.</param>
/// <param name="KeyQuery">The text around the statement that makes it return keys, or null.</param>
internal sealed record RowStatement(SqlStatement Statement, List<RowTable> Targets, (string Start, string End)? KeyQuery = null)
{
    internal const string NoChangeMessage = "only INSERT, UPDATE, DELETE and MERGE can be previewed and undone";

    private const string LimitMarker = "cavra: too many rows: ";

    internal bool ReturnsKeys => KeyQuery is not null;

    /// <summary>The statement inside its key query, if it has one.</summary>
    internal SqlStatement Query => KeyQuery is var (start, end) ? Statement with { Text = $"{start}\n{Statement.Text}\n{end}" } : Statement;

    /// <param name="keepsResult">Whether the rows of the statement's own <c>RETURNING</c> are needed too.</param>
    internal static async Task<RowStatement> PrepareAsync(RowTransaction transaction, SqlStatement statement, bool keepsResult)
    {
        var plan = await transaction.Writer.QueryColumnAsync($"EXPLAIN (VERBOSE, COSTS OFF, FORMAT JSON)\n{statement.Text}", statement.Values);
        var queries = JsonNode.Parse(plan[0], documentOptions: new() { MaxDepth = 1000 })!.AsArray();
        var writes = queries.OfType<JsonObject>().SelectMany(query => ListWrites(query["Plan"]!)).ToList();
        if (queries.Count > 1)
            writes = OmitRuleActions(writes, statement.Text);
        if (writes.Count == 0)
            throw new RowChangeException(NoChangeMessage);
        var targets = new List<RowTable>();
        foreach (var write in writes)
            targets.Add(await transaction.Tables.ReadAsync($"{ReadName(write, "Schema")}.{ReadName(write, "Relation Name")}"));

        if (statement.Import is not null || queries.Count > 1 || writes is not [var only] || only != queries[0]!["Plan"])
            return new(statement, targets);
        var wrapped = new RowStatement(statement, targets, FormatKeyQuery(only, targets[0], keepsResult));
        return await IsValidAsync(transaction.Writer, wrapped.Query) ? wrapped : new(statement, targets);
    }

    /// <summary>Runs statements that return keys in one round trip.</summary>
    /// <param name="receiveKeys">Is called for each statement, with rows of its first target in which only the key is set.</param>
    internal static Task ExecuteAsync(RowConnection writer, List<RowStatement> batch, Action<IEnumerable<string?[]>> receiveKeys) =>
        EnforceLimitAsync(writer.QueryBatchAsync(batch.Select(each => each.Query), (index, rows) => receiveKeys(batch[index].ExpandKeys(rows))));

    /// <summary>Runs a statement that returns no keys.</summary>
    internal Task ExecuteAsync(RowConnection writer) =>
        Statement.Import is null ? writer.ExecuteAsync(Statement.Text, Statement.Values) : ImportAsync(writer);

    /// <summary>Also returns the result that the statement would have had as it was written.</summary>
    internal async Task<(IEnumerable<string?[]> Keys, StatementResult Result)> ExecuteWithResultAsync(RowConnection writer, int maxRows)
    {
        if (Statement.Import is not null)
            return ([], new(await ImportAsync(writer)));
        if (!ReturnsKeys)
            return ([], await writer.QueryResultAsync(Statement, maxRows));
        var execution = writer.QueryResultAsync(Query, int.MaxValue);
        await EnforceLimitAsync(execution);
        var table = (await execution).Table!;
        if (table.Truncated)
            throw RowChangeException.ForTooManyBytes();

        // The key and the check of the limit precede the statement's own columns, and the key follows them again.
        var keyLength = Targets[0].Key.Length;
        if (table.Columns.Length == keyLength + 1)
            return (ExpandKeys(table.Rows), new(table.Rows.Length));
        var own = (keyLength + 1)..^keyLength;
        var returned = table with
        {
            Columns = table.Columns[own],
            Rows = [.. table.Rows.Take(maxRows).Select(row => row[own])],
            Truncated = table.Rows.Length > maxRows,
        };
        return (ExpandKeys(table.Rows), new(table.Rows.Length, returned));
    }

    /// <summary>The rows of a temporary table are not saved, so it can have any number.</summary>
    private Task<long> ImportAsync(RowConnection writer) =>
        writer.ImportAsync(Statement.Import!, isSaved: !Targets[0].Name.StartsWith("pg_temp", StringComparison.Ordinal));

    private IEnumerable<string?[]> ExpandKeys(IEnumerable<string?[]> keys)
    {
        var sources = Array.ConvertAll(Targets[0].Columns, column => Array.IndexOf(Targets[0].Key, column.Name));
        return keys.Select(key => Array.ConvertAll(sources, key.ElementAtOrDefault));
    }

    private static async Task EnforceLimitAsync(Task execution)
    {
        try
        {
            await execution;
        }
        catch (PostgresException error) when (error.MessageText.Contains(LimitMarker, StringComparison.Ordinal))
        {
            throw RowChangeException.ForTooManyRows();
        }
    }

    /// <summary>A rule's actions are planned as further queries. Their rows are treated like a trigger's, so an undo keeps them.</summary>
    private static List<JsonNode> OmitRuleActions(List<JsonNode> writes, string text)
    {
        if (writes.Count <= 1)
            return writes;
        var names = SqlStatementAnalyzer.ListNames(text, PostgresEngine.Instance)
            .Select(name => name.Split('.')[^1]).ToHashSet(StringComparer.Ordinal);
        var named = writes.FindAll(write => names.Contains((string)write["Relation Name"]!));
        if (named.Count != 1)
            throw new RowChangeException("rules turn the statement into several changes, so Cavra cannot tell which of them to undo");
        return named;
    }

    /// <summary>A batch gets its values in the binary format, so <c>concat</c> turns each key into its text.</summary>
    private static (string Start, string End) FormatKeyQuery(JsonNode write, RowTable table, bool keepsResult)
    {
        var returned = keepsResult && write["Output"] is not null ? ", cavra_change.*" : "";
        var keys = table.Key.Select((name, index) => $", {ReadName(write, "Alias")}.{RowText.QuoteName(name)} AS cavra_key{index}");
        var texts = table.Key.Select((_, index) =>
            $"CASE pg_catalog.num_nulls(cavra_key{index}) WHEN 0 THEN pg_catalog.concat(cavra_key{index}) END, ");
        return ("WITH cavra_change AS (", $"""
            {(write["Output"] is null ? "RETURNING 1" : "")}{string.Concat(keys)})
            SELECT {string.Concat(texts)}
                CASE WHEN row_number() OVER w > {RowLimits.MaxRows} THEN ('{LimitMarker}' || row_number() OVER w)::int END{returned}
            FROM cavra_change WINDOW w AS (ROWS CURRENT ROW)
            """);
    }

    private static string ReadName(JsonNode node, string property) => RowText.QuoteName((string)node[property]!);

    private static IEnumerable<JsonNode> ListWrites(JsonNode node)
    {
        var nested = (node["Plans"]?.AsArray() ?? []).SelectMany(child => ListWrites(child!));
        return (string?)node["Node Type"] == "ModifyTable" ? nested.Prepend(node) : nested;
    }

    private static async Task<bool> IsValidAsync(RowConnection writer, SqlStatement statement)
    {
        await writer.ExecuteAsync("SAVEPOINT cavra");
        try
        {
            await writer.ExecuteAsync($"EXPLAIN {statement.Text}", statement.Values);
            await writer.ExecuteAsync("RELEASE cavra");
            return true;
        }
        catch (PostgresException error) when (error.InvariantSeverity == "ERROR")
        {
            await writer.ExecuteAsync("ROLLBACK TO cavra; RELEASE cavra");
            return false;
        }
    }
}
