using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Prints a step's SQL result, one page at a time. Messages go to standard error.</summary>
internal sealed class SqlResultPrinter(ApiCommandContext call, bool isExpanded = false)
{
    private SqlTableWriter? _writer;

    internal bool HasTables => _writer is not null;

    /// <summary>Whether output for a file or program was cut off or altered. Its reader does not see the warning.</summary>
    internal bool IsExportIncomplete { get; private set; }

    internal IReadOnlyList<string> Messages { get; private set; } = [];

    /// <summary>The number of the step's messages that have been printed or dropped. They are not printed again.</summary>
    internal long PrintedMessageCount { get; set; }

    internal static Option<bool> CreateCsvOption() => new(OutputOptions.CsvOption) { Description = "Print CSV (same as -o csv)" };

    /// <summary>Returns false if the step has no result.</summary>
    internal async Task<bool> TryPrintAsync(long run, long step, bool isRollback)
    {
        var isTruncated = false;
        for (var number = 1; ; number++)
        {
            SqlResultPage page;
            try
            {
                page = await call.Client.Executions[run].Steps[step].Result.GetAsync(
                    new() { Page = number, Rollback = isRollback }, call.CancellationToken);
            }
            catch (CliFailureException error) when (number == 1 && error.Code == ApiError.NoResult)
            {
                return false;
            }

            foreach (var table in page.Tables)
                PrintTable(table);
            isTruncated |= page.Tables.Any(table => table.Truncated);
            if (page.HasMore)
                continue;
            CompleteTable();
            Messages = page.Messages;
            IsExportIncomplete |= isTruncated && (call.Printer.IsCsv || call.Printer.IsJson || !call.Context.IsTerminal);
            PrintMessages(page);
            if (isTruncated)
                call.Printer.PrintStatus("the result is incomplete, because it exceeds the database's max_result_rows, 16 MiB, or 256 KiB in one row. For all rows, use \\copy");
            return true;
        }
    }

    /// <summary>Prints the new notices of a step that may still be running. Returns false if they cannot be read.</summary>
    internal async Task<bool> TryPrintProgressAsync(long run, long step)
    {
        try
        {
            PrintMessages(await call.Client.Executions[run].Steps[step].Result.GetAsync(new() { Page = 1 }, call.CancellationToken));
            return true;
        }
        catch (Exception error) when (error is CliFailureException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Prints the first changed rows of each table in a preview, if the user may see them.</summary>
    /// <param name="isOptional">Whether to print nothing and return false if the preview has no result.</param>
    internal async Task<bool> PrintExcerptAsync(long run, long step, bool isOptional = false)
    {
        const int MaxLinesPerTable = 40;
        try
        {
            var page = await call.Client.Executions[run].Steps[step].Result.GetAsync(new() { Page = 1 }, call.CancellationToken);
            call.Printer.PrintLine("");
            // The first table repeats the counts.
            foreach (var table in page.Tables.Skip(1))
                PrintTable(table, MaxLinesPerTable, marksDifferences: true);
            // Without rows, a message can say why.
            if (page.Tables.Count <= 1 && page.Messages.Count > 0)
                call.Printer.PrintWrapped(page.Messages[^1]);
            if (page.HasMore || page.Tables.Any(table => table.Rows.Count > MaxLinesPerTable))
                call.Printer.PrintLine("The approval also covers rows that are not shown here.");
            call.Printer.PrintLine("");
        }
        catch (CliFailureException error) when (isOptional && error.Code == ApiError.NoResult)
        {
            return false;
        }
        catch (CliFailureException error) when (error.Code == ApiError.NoResult || error.Code == ApiError.DatabaseForbidden)
        {
            call.Printer.PrintLine($"  no rows to show: {error.Message}");
        }

        return true;
    }

    private void PrintMessages(SqlResultPage page)
    {
        var omitted = page.OmittedMessages ?? 0;
        if (omitted > PrintedMessageCount)
            call.Printer.PrintStatus($"({omitted - PrintedMessageCount} earlier messages were dropped)");
        foreach (var line in page.Messages.Skip((int)(PrintedMessageCount - omitted)).SelectMany(message => message.Split('\n')))
            call.Printer.PrintStatus(line);
        PrintedMessageCount = Math.Max(PrintedMessageCount, omitted + page.Messages.Count);
    }

    private void CompleteTable()
    {
        _writer?.Complete();
        IsExportIncomplete |= _writer is { HasAlteredExport: true };
    }

    private void PrintTable(SqlResultTable table, int maxRows = int.MaxValue, bool marksDifferences = false)
    {
        // The generated model reads null as an empty string.
        string?[][] rows =
            [.. ApiValue.From(table)["rows"].Items.Take(maxRows).Select(row => row.Items.Select(c => c.IsString ? c.Text : null).ToArray())];
        if (marksDifferences && table.Change.Action == "update")
            ValueDifferenceMarker.MarkUpdates(rows);
        if (_writer is null || !table.Continues)
        {
            CompleteTable();
            if (_writer is not null)
                call.Printer.PrintLine("");
            _writer = SqlTableWriter.Start(call, table, rows, isExpanded);
        }

        _writer.WriteRows(rows);
    }
}
