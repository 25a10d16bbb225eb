using System.Buffers;
using System.Data;
using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs single statements on a session, and streams their rows to the step's result.</summary>
internal sealed class SqlStatementRunner(DatabaseStepContext context, SqlSession session)
{
    internal static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(5);

    private readonly PlannedDatabase _database = context.Database;
    private readonly SqlResultWriter _results = context.Results;

    internal StatementAdapter Adapter { get; } = context.Driver.CreateStatementAdapter(context, session);

    internal long ChangedRows { get; private set; }

    /// <summary>The statement that was sent last.</summary>
    internal SqlStatement Current { get; private set; } = new("", []);

    /// <summary>That statement's row count, or null if the server reports none.</summary>
    internal long? RowCount { get; private set; }

    /// <summary>Whether that statement was canceled because its result was too large.</summary>
    internal bool IsAbandoned { get; private set; }

    /// <summary>Starts a transaction with limits that the server enforces even if the worker dies.</summary>
    internal async Task BeginAsync(CancellationToken cancellationToken)
    {
        await session.BeginTransactionAsync(cancellationToken);
        await Adapter.LimitTransactionAsync(cancellationToken);
    }

    /// <inheritdoc cref="SqlErrorReporter.Report"/>
    internal StepExecutionResult ReportError(Exception error)
    {
        var failure = SqlErrorReporter.Report(error, _results);
        // The details quote the statement, and point at a position in it.
        foreach (var line in _results.Secrets.IsEmpty ? session.GetErrorDetails(error, Current) : [])
            _results.AddMessage(line);
        if (SqlErrorReporter.IsMissingPrivilege(error))
        {
            var isActionOfReader = !_database.CanWrite && SqlStatementAnalyzer.HasAction(Current.Text);
            var advice = isActionOfReader ? SqlErrorReporter.WriteUserAdvice : $"For more rights, see: cavra db grants {_database.Name}";
            _results.AddMessage($"HINT:  The SQL ran as {context.Connections.User}. {advice}");
        }

        return failure;
    }

    /// <summary>Returns the line for the step's output, such as <c>3 rows</c>.</summary>
    internal async Task<string> RunAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        var timeouts = Adapter.Timeouts;
        var restoreSql = timeouts is null ? null : await timeouts.LiftAsync(statement.Text, cancellationToken);
        var summary = await SendAsync(statement, cancellationToken);
        if (restoreSql is not null && session.IsOpen && !(IsAbandoned && timeouts!.ReturnAfterCancellation))
            await session.ExecuteAsync(restoreSql, cancellationToken);
        return summary;
    }

    private async Task<string> SendAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        IsAbandoned = false;
        if (statement.Import is { } import)
            return await ImportAsync(import, cancellationToken);

        Current = await Adapter.CompleteAsync(statement, cancellationToken);
        await using var command = session.CreateCommand(Current);
        await Adapter.PrepareAsync(command, cancellationToken);
        var summary = "done";
        var sender = new StatementSender(CommandBehavior.SequentialAccess) { OnCompleted = reader => RowCount = Adapter.CountRows(reader) };
        if (await sender.SendAsync(command, CopyAsync, cancellationToken) is not { } changed)
        {
            IsAbandoned = true;
            return summary;
        }

        // MySQL's SLEEP() and BENCHMARK() return normally when they are interrupted.
        cancellationToken.ThrowIfCancellationRequested();
        ChangedRows += Math.Max(0, changed);
        return _database.CanWrite && changed >= 0 ? FormatRows(changed) + " changed" : summary;

        async Task<bool> CopyAsync(DbDataReader reader)
        {
            var (count, isCut) = await CopyRowsAsync(reader, cancellationToken);
            summary = FormatRows(count) + (isCut ? " (cut off at the limit)" : "");
            return !isCut || _database.CanWrite;
        }
    }

    private async Task<string> ImportAsync(SqlImport import, CancellationToken cancellationToken)
    {
        Current = new($"COPY {import.Target} FROM STDIN {import.Format.Sql}", []);
        var count = await Adapter.ImportAsync(ImportFile.ForStep(context.Invocation.Step, import), cancellationToken);
        RowCount = count;
        ChangedRows += count;
        return FormatRows(count) + " changed";
    }

    internal static long ToSeconds(TimeSpan duration) => (long)Math.Ceiling(duration.TotalSeconds);

    private static string FormatRows(long count) => string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? "row" : "rows")}");

    private async Task<(int Count, bool IsCut)> CopyRowsAsync(DbDataReader reader, CancellationToken cancellationToken)
    {
        var kinds = Enumerable.Range(0, reader.FieldCount).Select(column => session.GetColumnKind(reader, column)).ToArray();
        var format = session.CreateClientFormat(reader);
        var columns = format?.Columns ?? kinds.Select((kind, column) => new SqlResultColumn(reader.GetName(column), kind.ToWireName()));
        _results.StartTable(null, columns);
        var count = 0;
        for (; await reader.ReadAsync(cancellationToken); count++)
        {
            if (count < _database.MaxResultRows && await _results.TryAddRowAsync(await ReadRowAsync(reader, kinds, format, cancellationToken)))
                continue;
            _results.MarkTruncated();
            return (count, true);
        }

        return (count, false);
    }

    private async ValueTask<string?[]> ReadRowAsync(
        DbDataReader reader, ColumnKind[] kinds, IClientFormat? format, CancellationToken cancellationToken)
    {
        var row = new string?[kinds.Length];
        var remaining = SqlResultWriter.MaxPageLength;
        for (var column = 0; column < row.Length; column++)
        {
            if (await reader.IsDBNullAsync(column, cancellationToken))
                continue;
            var text = Adapter.OpenValue(reader, column, kinds[column]) is { } stream
                ? await ReadTextAsync(stream, Math.Max(remaining, SqlResultWriter.MaxPageLength / row.Length), cancellationToken)
                : format?.FormatValue(column) ?? session.FormatValue(reader, column, kinds[column]);
            row[column] = kinds[column] == ColumnKind.Boolean ? text.ToLowerInvariant() : text;
            remaining -= text.Length;
        }

        return row;
    }

    /// <summary>Reads only the start of a long value, which can have a gigabyte.</summary>
    private async ValueTask<string> ReadTextAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        await using var value = stream;
        var length = (int)Math.Min(value.Length, maxBytes);
        using var buffer = MemoryPool<byte>.Shared.Rent(length);
        await value.ReadExactlyAsync(buffer.Memory[..length], cancellationToken);
        var text = Encoding.UTF8.GetString(buffer.Memory.Span[..length]);
        if (length == value.Length)
            return text;
        _results.MarkTruncated();
        return text + "...";
    }
}
