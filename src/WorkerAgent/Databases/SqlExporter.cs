using System.Buffers;
using System.Data;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Copying;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Streams all rows of a query to the requester's download. They reach neither the step's result nor the worker's disk.</summary>
internal sealed class SqlExporter(DatabaseStepContext context, SqlSession session, DownloadWriter download)
{
    private static readonly SearchValues<char> QuotedCharacters = SearchValues.Create(",\"\r\n");

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        var step = context.Invocation.Step;
        var statement = step.Planned!.Copy!.Export!;
        // Policy has seen only the query.
        if (SqlExport.Parse(statement) is not { } export || context.Database.CanWrite
            || !SqlScript.SplitText(export.Query, context.Engine).SequenceEqual([context.Statements[^1].Text]))
            return StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, "the export does not match the step's query");

        var reporter = new TransferReporter(context.Invocation, time);
        using var download = new DownloadWriter(step.CopyChunks!, reporter);
        await using var session = await context.OpenSessionAsync(cancellationToken);
        var runner = new SqlStatementRunner(context, session);
        try
        {
            await new SqlExporter(context, session, download).ExportAsync(runner, export, cancellationToken);
            await download.CompleteAsync(cancellationToken);
        }
        // A driver's other exceptions can quote a value too, so none may reach the worker's log.
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var failure = runner.ReportError(error);
            return failure with { Detail = $"{failure.Detail}; nothing was exported" };
        }

        // A hash would let every viewer test guesses of a short result.
        return await context.CompleteAsync(FormattableString.Invariant($"exported {reporter.Bytes} bytes\n"));
    }

    /// <summary>As in PostgreSQL's CSV, quotes tell an empty string from NULL, and text from the end-of-data marker.</summary>
    private static string FormatCell(string? value) => value switch
    {
        null => "",
        _ when value is "" or @"\." || value.AsSpan().ContainsAny(QuotedCharacters) =>
            $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"",
        _ => value,
    };

    private async Task ExportAsync(SqlStatementRunner runner, SqlExport export, CancellationToken cancellationToken)
    {
        await runner.BeginAsync(cancellationToken);
        if (await runner.Adapter.TryExportAsync(export, runner, download, cancellationToken))
            return;
        foreach (var setting in context.Statements[..^1])
            await runner.RunAsync(setting, cancellationToken);
        await WriteCsvAsync(hasHeader: export.Options.Contains("header"), cancellationToken);
    }

    private async Task WriteCsvAsync(bool hasHeader, CancellationToken cancellationToken)
    {
        await using var command = session.CreateCommand(context.Statements[^1]);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SequentialAccess, cancellationToken);
        var columns = Enumerable.Range(0, reader.FieldCount).ToArray();
        try
        {
            if (hasHeader)
                await WriteRowAsync(columns.Select(reader.GetName));
            while (await reader.ReadAsync(cancellationToken))
                await WriteRowAsync(columns.Select(column => reader.IsDBNull(column) ? null : session.FormatValue(reader, column, ColumnKind.Text)));
            cancellationToken.ThrowIfCancellationRequested();
        }
        catch (Exception error) when (error is OperationCanceledException or Channel.OrchestratorClientException)
        {
            await StatementSender.AbandonAsync(command, reader);
            throw;
        }

        ValueTask WriteRowAsync(IEnumerable<string?> cells) =>
            download.WriteAsync(Encoding.UTF8.GetBytes(string.Join(',', cells.Select(FormatCell)) + "\n"), cancellationToken);
    }
}
