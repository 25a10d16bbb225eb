using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Runs statements in one transaction of a MySQL or MariaDB session, and reads exact values.</summary>
internal sealed class MySqlRowConnection(MySqlSession session, CancellationToken cancellationToken)
{
    private const int MaxKeysPerQuery = 500;
    private const int MaxExcerptRows = 100;
    private const string UseUtc = "SET time_zone = '+00:00'";
    private const string UseOwnZone = "SET time_zone = @cavra_zone";

    private static readonly string[] LockSettings = ["innodb_lock_wait_timeout", "lock_wait_timeout"];

    private long _readBytes;

    internal bool IsMariaDb { get; private set; }

    internal bool IsWrapped => session.IsWrapped;

    /// <summary>The session's default database.</summary>
    internal string Schema { get; private set; } = "";

    /// <param name="needsSnapshot">Whether the transaction must not see the rows that others insert.</param>
    /// <param name="idleSeconds">Releases the row locks if this worker stalls or loses its network.</param>
    internal async Task BeginAsync(bool needsSnapshot, long idleSeconds)
    {
        var lockSeconds = (int)SqlStatementRunner.LockTimeout.TotalSeconds;
        var facts = (await QueryTextAsync(FormattableString.Invariant($"""
            SET SESSION innodb_lock_wait_timeout = {lockSeconds}, lock_wait_timeout = {lockSeconds}, wait_timeout = {idleSeconds},
                sql_select_limit = DEFAULT, @cavra_zone = @@time_zone, @cavra_mode = @@sql_mode;
            SELECT VERSION(), DATABASE(), @@log_bin AND @@binlog_format = 'STATEMENT'
            """)))[0];
        IsMariaDb = facts[0]!.Contains("MariaDB", StringComparison.OrdinalIgnoreCase);
        Schema = facts[1] ?? "";
        // The lower level locks only the rows that match, but a statement-based log forbids it.
        var level = needsSnapshot || facts[2] == "1" ? "REPEATABLE READ" : "READ COMMITTED";
        await ExecuteAsync($"SET TRANSACTION ISOLATION LEVEL {level}; START TRANSACTION");
    }

    /// <summary>Caps lock waits again after a SET, because a preview runs without approval.</summary>
    internal Task LimitLockWaitsAsync() => ExecuteAsync("SET SESSION " + string.Join(", ", LockSettings.Select(name =>
        FormattableString.Invariant($"{name} = CAST(LEAST(@@{name}, {(int)SqlStatementRunner.LockTimeout.TotalSeconds}) AS UNSIGNED)"))));

    /// <summary>Runs one of the step's queries to its end, and returns its first rows, as far as they fit on a page.</summary>
    internal async Task<SqlResultTable> QueryExcerptAsync(string title, SqlStatement query)
    {
        var table = await QueryTableAsync(query, MaxExcerptRows, SqlResultWriter.MaxPageLength);
        return table with { Title = table.Truncated ? $"{title} (cut off)" : title, Truncated = false };
    }

    /// <summary>Runs a query to its end, and returns its first rows, up to the limits on rows and bytes.</summary>
    internal async Task<SqlResultTable> QueryTableAsync(SqlStatement query, int maxRows, int maxLength)
    {
        await using var command = await PrepareAsync(query);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var kinds = Enumerable.Range(0, reader.FieldCount).Select(column => session.GetColumnKind(reader, column)).ToList();
        var format = session.CreateClientFormat(reader);
        var columns = format?.Columns ?? [.. kinds.Select((kind, column) => new SqlResultColumn(reader.GetName(column), kind.ToWireName()))];
        var rows = new List<string?[]>();
        var length = 0L;
        var isCut = false;
        while (await reader.ReadAsync(cancellationToken))
        {
            isCut |= rows.Count == maxRows;
            if (isCut)
                continue;

            string?[] row = [.. kinds.Select((kind, column) => reader.IsDBNull(column) ? null : FormatValue(column, kind))];
            length += row.Sum(value => (long)(value?.Length ?? 0));
            isCut = length > maxLength;
            if (!isCut)
                rows.Add(row);
        }

        return new(null, [.. columns], [.. rows], Continues: false, isCut);

        string FormatValue(int column, ColumnKind kind) => format?.FormatValue(column) ?? session.FormatValue(reader, column, kind);
    }

    internal async Task<(long Now, long ZoneOffset)> ReadClockAsync()
    {
        var values = (await QueryTextAsync("SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)), TIMESTAMPDIFF(SECOND, UTC_TIMESTAMP(), NOW())"))[0];
        var numbers = Array.ConvertAll(values, value => long.Parse(value!, CultureInfo.InvariantCulture));
        return (DateTime.UnixEpoch.Ticks + (numbers[0] * TimeSpan.TicksPerMicrosecond), numbers[1] * TimeSpan.TicksPerSecond);
    }

    /// <summary>Runs Cavra's own statements, which semicolons separate.</summary>
    internal Task ExecuteAsync(string script) => session.ExecuteAsync(script, cancellationToken);

    /// <summary>Runs one of the step's statements, and returns the affected row count that the server reports.</summary>
    internal async Task<long> ExecuteAsync(SqlStatement statement)
    {
        await using var command = await PrepareAsync(statement);
        return await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Runs writes whose literals must be stored as they are, even if the server's mode rejects or replaces such values.</summary>
    internal async Task RestoreAsync(Func<Task> write)
    {
        await ExecuteAsync($"{UseUtc}, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'");
        await write();
        await ExecuteAsync($"{UseOwnZone}, sql_mode = @cavra_mode");
    }

    internal async Task<List<string?[]>> QueryTextAsync(string script)
    {
        await using var command = session.CreateCommand(new(script, []));
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<string?[]>();
        do
        {
            while (await reader.ReadAsync(cancellationToken))
                rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(column => ToText(reader.GetValue(column)))]);
        }
        while (await reader.NextResultAsync(cancellationToken));
        return rows;
    }

    /// <summary>Runs a query of values that <see cref="MySqlValueCodec.FormatRead"/> has converted. The rows' other columns stay null.</summary>
    internal Task<List<string?[]>> QueryAsync(SqlStatement query, MySqlTable table, int[] columns) =>
        QueryAsync(query, reader => ReadRow(reader, table, columns));

    /// <summary>Does the same for a query of keys, each of which is followed by a number.</summary>
    internal Task<List<(int Number, string?[] Row)>> QueryNumberedKeysAsync(string query, MySqlTable table) =>
        QueryAsync(new(query, []), reader => (reader.GetInt32(table.Key.Length), ReadRow(reader, table, table.Key)));

    internal Task<List<string?[]>> ReadRowsAsync(MySqlTable table, string condition, bool locks)
    {
        var values = string.Join(", ", table.Columns.Select(column => column.Codec.FormatRead(column.QuotedName)));
        var sql = FormattableString.Invariant($"SELECT {values} FROM {table.QuotedName} WHERE {condition} LIMIT {RowLimits.MaxRows + 1}");
        return QueryAsync(new(locks ? sql + " FOR UPDATE" : sql, []), table, [.. table.Definition.Positions]);
    }

    /// <summary>Reads the rows that have the same values as one of the given rows in the columns of a unique key.</summary>
    internal async Task<List<string?[]>> ReadMatchingAsync(MySqlTable table, int[] key, IEnumerable<string?[]> rows, bool locks = true)
    {
        var found = new List<string?[]>();
        await ForEachChunkAsync(table, key, rows, async chunk => found.AddRange(await ReadRowsAsync(table, table.FormatMatch(key, chunk), locks)));
        return found;
    }

    /// <summary>Returns whether a row of the key's table refers to one of the rows, or null if the user cannot read that table.</summary>
    internal async Task<bool?> HasReferringRowsAsync(MySqlTable table, MySqlCascade cascade, List<string?[]> rows)
    {
        bool? isFound = false;
        await ForEachChunkAsync(table, cascade.Referenced, rows, async chunk =>
        {
            if (isFound != false)
                return;
            var condition = table.FormatMatch(cascade.Referenced, chunk, cascade.ChildColumns);
            try
            {
                isFound = await QueryTextAsync($"SELECT 1 FROM {cascade.Child} WHERE {condition} LIMIT 1 LOCK IN SHARE MODE") is not [];
            }
            catch (MySqlException error) when (SqlErrorReporter.IsMissingPrivilege(error))
            {
                isFound = null;
            }
        });
        return isFound;
    }

    private static string? ToText(object value) => value switch
    {
        DBNull => null,
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private async Task<List<T>> QueryAsync<T>(SqlStatement query, Func<DbDataReader, T> read)
    {
        await using var command = await PrepareAsync(query);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(read(reader));
        return rows.Count > RowLimits.MaxRows ? throw RowChangeException.ForTooManyRows() : rows;
    }

    private string?[] ReadRow(DbDataReader reader, MySqlTable table, int[] columns)
    {
        var row = new string?[table.Columns.Length];
        foreach (var (position, column) in columns.Index())
        {
            if (reader.GetValue(position) is not byte[] bytes)
                continue;
            if ((_readBytes += bytes.Length) > RowLimits.MaxBytes * 4L)
                throw RowChangeException.ForTooManyBytes();
            row[column] = table.Columns[column].Codec.Decode(bytes);
        }

        return row;
    }

    private async Task ForEachChunkAsync(MySqlTable table, int[] columns, IEnumerable<string?[]> rows, Func<string?[][], Task> query)
    {
        var needsUtc = columns.Any(column => table.Columns[column].Codec.NeedsUtc);
        if (needsUtc)
            await ExecuteAsync(UseUtc);
        foreach (var chunk in rows.Chunk(MaxKeysPerQuery))
            await query(chunk);
        if (needsUtc)
            await ExecuteAsync(UseOwnZone);
    }

    private async Task<DbCommand> PrepareAsync(SqlStatement statement)
    {
        var command = session.CreateCommand(statement);
        // Otherwise the driver would write the values into the text.
        if (!statement.Values.IsEmpty)
            await command.PrepareAsync(cancellationToken);
        return command;
    }
}
