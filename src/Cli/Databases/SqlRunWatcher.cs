using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Waits for a run of ad hoc SQL and prints its result. Standard output gets only the rows.</summary>
internal static class SqlRunWatcher
{
    internal static readonly TimeSpan CancelTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the exit code.</summary>
    internal static async Task<int> WatchAsync(ApiCommandContext call, SessionView session, bool isExpanded = false, SessionView? seen = null)
    {
        var run = new WatchedSession(session, session.State is "completed" or "failed" ? session.LastEventSeq : seen?.LastEventSeq ?? 0);
        var resource = call.Client.Executions[run.Id];
        var printedMessages = new Dictionary<long, long>();
        if (!run.HasEnded)
        {
            try
            {
                await using var view = new WaitingView(call, session, printedMessages);
                await new SessionEventWatcher(call, run, view, stopWhenPaused: true).WatchAsync();
                session = await resource.GetAsync(call.CancellationToken);
            }
            catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
            {
                using var timeout = new CancellationTokenSource(CancelTimeout, call.Context.Time);
                await resource.Cancel.PostAsync(new CancelRequest { Reason = "interrupted in the terminal" }, timeout.Token);
                call.Printer.PrintStatus($"cancelling run {run.Id}; for its outcome: {CliExecutable.Name} run show {run.Id}");
                return ExitCodes.Failed;
            }
        }

        var ended = session.Steps.Where(step => step.Outcome.Length > 0).Skip(seen?.Steps.Count(step => step.Outcome.Length > 0) ?? 0).ToList();
        var isExportIncomplete = false;
        // A preview or check matters only if the run stopped there.
        foreach (var step in ended.Where(step => !step.IsGenerated() || step.StepNumber == ended[^1].StepNumber))
        {
            if (!step.IsGenerated() && session.Steps.Count(other => !other.IsGenerated()) > 1)
                call.Printer.PrintStatus($"--- {step.ToHeading()}");
            var printer = new SqlResultPrinter(call, isExpanded) { PrintedMessageCount = printedMessages.GetValueOrDefault(step.StepNumber) };
            await PrintStepAsync(call, printer, run.Id, step);
            isExportIncomplete |= printer.IsExportIncomplete;
        }

        // After several commands, the summary tells whether the earlier ones were rolled back.
        var isExplained = run.State == "failed" && ended is [.., { Outcome: not "succeeded" }] && ended.Count(step => !step.IsGenerated()) <= 1;
        if (run.State != "completed" && !isExplained)
            run.PrintSummary(call.Printer.PrintStatus);
        else if (NextActionFormatter.FormatUndoHint(session) is { } undo)
            call.Printer.PrintStatus(undo);
        if (run.State == "completed" && isExportIncomplete)
            return ExitCodes.Failed;
        return ExitCodes.FromSessionState(run.State);
    }

    private static async Task PrintStepAsync(ApiCommandContext call, SqlResultPrinter printer, long run, StepView step)
    {
        await printer.TryPrintAsync(run, step.StepNumber, isRollback: false);
        if (step.Detail.Length > 0)
            call.Printer.PrintStatus($"run {run}: {step.Detail}");
        if (printer.HasTables && !step.Command.Text.TrimEnd(';').Contains(';', StringComparison.Ordinal))
            return;
        var counts = await call.Client.Executions[run].Steps[step.StepNumber].Output.GetAsync(new() { Stream = "stdout" }, call.CancellationToken);
        foreach (var line in Encoding.UTF8.GetString(counts).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (printer.Messages.Contains(line))
                continue;
            if (!printer.HasTables || Wire.PhraseFallback.IsChangedRowCount(line))
                call.Printer.PrintStatus(line);
        }
    }

    /// <summary>Shows the row counts of a preview, the findings of the check, what the run waits for, and its progress.</summary>
    /// <param name="printedMessages">Receives the number of messages that it has printed, by step.</param>
    private sealed class WaitingView(ApiCommandContext call, SessionView session, Dictionary<long, long> printedMessages) : SessionWatchView
    {
        private readonly HashSet<long?> _previews = [.. session.Steps.Where(step => step.IsPreview).Select(step => step.StepNumber)];
        private readonly StopHint _stopHint = new(call, session);
        private readonly bool _hasCheck = session.Steps is [{ Command.Text: SqlScript.PrecheckCommand }, ..];
        private Task _progress = Task.CompletedTask;

        internal override void PrintStatus(string text) => call.Printer.PrintStatus(text);

        internal override Task CloseAsync()
        {
            _stopHint.Dispose();
            return _progress;
        }

        internal override void PrintEvent(SessionEvent envelope)
        {
            _stopHint.Observe(envelope);
            if (envelope.Event == "approval.requested")
            {
                var subject = envelope.Payload.StepNumbers.All(number => _previews.Contains(number)) ? " of the preview" : "";
                PrintStatus($"waiting for approval{subject} ({envelope.Payload.Quorum}): {CliExecutable.Name} approve {session.SessionId}");
            }

            if (envelope is not { Event: "execution.step.output", StepNumber: { } step })
                return;

            var lines = envelope.Payload.Data.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            if (_previews.Contains(step))
                Array.ForEach(lines, line => PrintStatus("preview: " + line));
            // The check's first line only says that it has passed.
            else if (_hasCheck && step == 1)
                Array.ForEach([.. lines.Skip(1)], PrintStatus);
            else if (envelope.Payload.ChunkType == "status" && _progress.IsCompleted)
                _progress = PrintProgressAsync(step, lines);
        }

        private async Task PrintProgressAsync(long step, string[] status)
        {
            var printer = new SqlResultPrinter(call) { PrintedMessageCount = printedMessages.GetValueOrDefault(step) };
            if (await printer.TryPrintProgressAsync(session.SessionId, step))
                printedMessages[step] = printer.PrintedMessageCount;
            else
                Array.ForEach(status, PrintStatus);
        }
    }
}
