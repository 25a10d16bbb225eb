using System.Data;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Exchanges values with PostgreSQL in its text format, which preserves every type exactly.</summary>
internal sealed class RowConnection(NpgsqlConnection connection, CancellationToken cancellationToken) : IAsyncDisposable
{
    /// <summary>Returns the step's file for an import.</summary>
    internal Func<SqlImport, ImportFile>? OpenImport { get; init; }

    /// <inheritdoc cref="PostgresImporter.ImportAsync"/>
    internal Task<long> ImportAsync(SqlImport import, bool isSaved) =>
        PostgresImporter.ImportAsync(connection, OpenImport!(import), isSaved, cancellationToken);

    /// <summary>Runs Cavra's own statements, which semicolons separate, and returns the first value.</summary>
    internal async Task<string?> ExecuteAsync(string script)
    {
        await using var command = new NpgsqlCommand(script, connection);
        return await command.ExecuteScalarAsync(cancellationToken) as string;
    }

    /// <summary>Runs exactly one statement, and discards its rows.</summary>
    internal async Task ExecuteAsync(string statement, IEnumerable<string> values)
    {
        await using var command = CreateCommand(statement, values);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Runs exactly one statement, and returns at most <see cref="RowLimits.MaxBytes"/> of values.</summary>
    internal async Task<List<string?[]>> QueryAsync(string statement, params IEnumerable<string> values)
    {
        await using var command = CreateCommand(statement, values);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        return await ReadRowsAsync(reader, int.MaxValue, RowLimits.MaxBytes) ?? throw RowChangeException.ForTooManyBytes();
    }

    /// <summary>Runs queries whose values are text in one round trip, and passes on the position and the rows of each.</summary>
    internal async Task QueryBatchAsync(IEnumerable<SqlStatement> queries, Action<int, List<string?[]>> receiveRows)
    {
        await using var batch = new NpgsqlBatch(connection);
        foreach (var query in queries)
        {
            var command = new NpgsqlBatchCommand(query.Text);
            AddParameters(command.Parameters, query.Values);
            batch.BatchCommands.Add(command);
        }

        await using var reader = await batch.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        for (var index = 0; index < batch.BatchCommands.Count; index++)
        {
            receiveRows(index, await ReadRowsAsync(reader, int.MaxValue, RowLimits.MaxBytes) ?? throw RowChangeException.ForTooManyBytes());
            await reader.NextResultAsync(cancellationToken);
        }
    }

    /// <summary>Runs exactly one query to its end, and returns its first rows if they fit on a page.</summary>
    internal async Task<SqlResultTable> QueryExcerptAsync(string title, string statement, IEnumerable<string> values)
    {
        const int MaxRows = 100;
        await using var command = CreateCommand(statement, values);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        var columns = Enumerable.Range(0, reader.FieldCount).Select(column => new SqlResultColumn(reader.GetName(column), "text")).ToList();
        var rows = await ReadRowsAsync(reader, MaxRows, SqlResultWriter.MaxPageLength);
        var isCut = rows is null;
        while (await reader.ReadAsync(cancellationToken))
            isCut = true;
        return new(isCut ? $"{title} (cut off)" : title, [.. columns], [.. rows ?? []], Continues: false, Truncated: false);
    }

    /// <summary>Runs exactly one statement to its end, and returns its count and its first rows.</summary>
    internal async Task<StatementResult> QueryResultAsync(SqlStatement statement, int maxRows)
    {
        await using var command = CreateCommand(statement.Text, statement.Values);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        var kinds = Enumerable.Range(0, reader.FieldCount).Select(column => PostgresSession.FindColumnKind(reader, column)).ToList();
        var columns = kinds.Select((kind, column) => new SqlResultColumn(reader.GetName(column), kind.ToWireName())).ToList();
        var rows = await ReadRowsAsync(reader, maxRows, RowLimits.MaxBytes);
        var isCut = rows is null;
        while (await reader.ReadAsync(cancellationToken))
            isCut = true;
        await reader.NextResultAsync(cancellationToken);

        var values = (rows ?? []).Select(row => row.Zip(kinds, FormatCell).ToArray());
        var table = columns.Count == 0 ? null : new SqlResultTable(null, [.. columns], [.. values], Continues: false, isCut);
        return new(reader.RecordsAffected < 0 ? null : reader.RecordsAffected, table);
    }

    internal async Task<List<string>> QueryColumnAsync(string statement, params IEnumerable<string> values) =>
        [.. (await QueryAsync(statement, values)).Select(row => row[0]!)];

    /// <summary>Rolls back if the connection still works. Otherwise the server does so when the connection closes.</summary>
    internal async Task RollBackAsync()
    {
        if (connection.State != ConnectionState.Open)
            return;
        try
        {
            await using var command = new NpgsqlCommand("ROLLBACK; SELECT pg_advisory_unlock_all()", connection) { CommandTimeout = 5 };
            await command.ExecuteNonQueryAsync(CancellationToken.None);
        }
        catch (NpgsqlException)
        {
            await connection.CloseAsync();
        }
    }

    /// <summary>Returns false if the outcome is unknown. The connection must be closed next, which ends any open transaction.</summary>
    internal async Task<bool> TryCommitAsync()
    {
        try
        {
            await using var command = new NpgsqlCommand($"COMMIT; {PostgresSession.HoldSql}", connection) { CommandTimeout = 15 };
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            return true;
        }
        catch (NpgsqlException)
        {
            await connection.CloseAsync();
            return false;
        }
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private static string? FormatCell(string? value, ColumnKind kind) => (kind, value) switch
    {
        (ColumnKind.Boolean, "t") => "true",
        (ColumnKind.Boolean, "f") => "false",
        _ => value,
    };

    /// <summary>Returns null if the values are too large.</summary>
    private async Task<List<string?[]>?> ReadRowsAsync(NpgsqlDataReader reader, int maxRows, int maxBytes)
    {
        var rows = new List<string?[]>();
        var size = 0L;
        while (rows.Count < maxRows && await reader.ReadAsync(cancellationToken))
        {
            var row = new string?[reader.FieldCount];
            for (var column = 0; column < row.Length; column++)
            {
                if (await reader.IsDBNullAsync(column, cancellationToken))
                    continue;
                await using var cell = await reader.GetStreamAsync(column, cancellationToken);
                size += cell.Length;
                if (size > maxBytes)
                    return null;
                var bytes = new byte[cell.Length];
                await cell.ReadExactlyAsync(bytes, cancellationToken);
                row[column] = Encoding.UTF8.GetString(bytes);
            }

            rows.Add(row);
        }

        return rows;
    }

    private NpgsqlCommand CreateCommand(string statement, IEnumerable<string> values)
    {
        var command = new NpgsqlCommand(statement, connection) { AllResultTypesAreUnknown = true };
        AddParameters(command.Parameters, values);
        return command;
    }

    private static void AddParameters(NpgsqlParameterCollection parameters, IEnumerable<string> values)
    {
        foreach (var value in values)
            parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = NpgsqlDbType.Unknown });
        // Without a positional parameter, Npgsql would split the text at semicolons and run each part.
        if (parameters.Count == 0)
            parameters.Add(new NpgsqlParameter { Value = false });
    }
}
