using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Imports CSV with <c>INSERT</c>. <c>LOAD DATA LOCAL</c> is usually disabled, and turns invalid values into warnings.</summary>
internal sealed class MySqlImporter(ImportFile file)
{
    private readonly StringBuilder _rows = new();
    private readonly List<string> _values = [];
    private long _length;

    /// <summary>Inserts the rows of each part of the file, and returns their number.</summary>
    internal async Task<long> ImportAsync(SqlSession session, CancellationToken cancellationToken)
    {
        var parser = new ImportParser(file.Import, AddRow);
        await foreach (var text in file.ReadAsync(cancellationToken))
        {
            parser.Add(text);
            await SendAsync(session, cancellationToken);
        }

        parser.Complete();
        await SendAsync(session, cancellationToken);
        return parser.RowCount;
    }

    /// <summary>Returns one statement with all rows, so that they can be previewed and saved. Returns null if the file has none.</summary>
    /// <exception cref="RowChangeException">The rows exceed <see cref="RowLimits"/>.</exception>
    internal async Task<SqlStatement?> ToStatementAsync(CancellationToken cancellationToken)
    {
        var parser = new ImportParser(file.Import, AddRow);
        await foreach (var text in file.ReadAsync(cancellationToken))
        {
            parser.Add(text);
            if (parser.RowCount > RowLimits.MaxRows)
                throw RowChangeException.ForTooManyRows();
            // The default limit of MariaDB for a statement is as large as the limit for saved rows.
            if (_length > RowLimits.MaxBytes / 2)
                throw RowChangeException.ForTooManyBytes();
        }

        parser.Complete();
        return TakeStatement();
    }

    private async Task SendAsync(SqlSession session, CancellationToken cancellationToken)
    {
        if (TakeStatement() is not { } statement)
            return;
        await using var command = session.CreateCommand(statement);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private SqlStatement? TakeStatement()
    {
        var statement = _rows.Length == 0 ? null : new SqlStatement($"INSERT INTO {file.Import.Target} VALUES {_rows}", [.. _values]);
        _rows.Clear();
        _values.Clear();
        return statement;
    }

    private void AddRow(string?[] row)
    {
        _length += row.Sum(value => Encoding.UTF8.GetByteCount(value ?? ""));
        _rows.Append(_rows.Length == 0 ? "(" : ", (").AppendJoin(", ", row.Select(FormatValue)).Append(')');
    }

    /// <summary>The meaning of a backslash depends on the server's mode, so such a value is a parameter.</summary>
    private string FormatValue(string? value)
    {
        if (value is null)
            return "NULL";
        if (!value.Any(character => character == '\\' || char.IsControl(character)))
            return $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";
        _values.Add(value);
        return "?";
    }
}
