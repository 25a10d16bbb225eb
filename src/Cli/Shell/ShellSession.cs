using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Shell.Input;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Reads lines until the user leaves, and implements the commands that start with a colon.</summary>
internal sealed class ShellSession(ShellTarget target, LineReader reader)
{
    private const string Help = """
        Reads run at once. Changes, and files that you open with vim, nano or kubectl edit, are queued, and so is every line after them.
          :submit [REASON]      Run the queue, with one approval (--detach: do not wait)
                                Each host finishes before the next (--line-by-line: each line visits all hosts)
          :now COMMAND          Run one read or change ahead of the queue
          :add COMMAND          Queue a read, even if nothing is queued yet
          :queue                Show what has not run yet
          :drop [NUMBER|all]    Remove the last or another queued change
          :rollback COMMAND     Say how to undo the last queued change
          :guard COMMAND        The same, and the host runs it if the change locks Cavra out
          :no-rollback REASON   Say why it has no undo
          :undo [REASON]        Undo the changes that this shell has made, or some of them
          :put FROM [TO]        Queue an upload (--become USER)
          :get FROM [TO]        Download a file (--become USER)
          :quit                 Leave, also with exit or Ctrl-D
        Commands get no keyboard input. Ctrl-C stops a read, and withdraws a change that has not started.
        A ticket's investigation stays open until: cavra investigate TICKET --close TEXT
        """;

    private readonly ChangeQueue _queue = new(target.Submitter);
    private bool _hasWarned;
    private bool _hasExplainedReads;
    private int _exitCode;
    private string? _previousLine;

    internal async Task<int> RunAsync(ApiCommandContext call)
    {
        target.Runner.Reader = reader;
        reader.CompletePath = target is HostShell hosts ? start => hosts.Lookups.CompleteAsync(call, start, _queue) : null;
        while (true)
        {
            var text = await ReadStatementAsync(call);
            if (text is null or "exit" or "quit" or "logout" or ":quit" or ":q" or @"\q")
            {
                if (CanLeave(call, text)) break;
            }
            else if (text is not ("" or ['#', ..]))
            {
                _hasWarned = false;
                await RecordAsync(call, text, await RunInterruptiblyAsync(call, text));
            }
        }

        if (_queue.Items.All(item => item.IsDeferred))
            return call.Context.CanPrompt ? ExitCodes.Ok : _exitCode;
        foreach (var change in _queue.Items)
            _queue.Print(call, change, "not run: ");
        return ExitCodes.Failed;
    }

    private static (string Name, string Argument) SplitCommand(string text) =>
        text.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries) is [var name, var argument] ? (name, argument) : (text, "");

    private static bool IsOwnCommand(string text) =>
        text is [':', >= 'a' and <= 'z', ..] or "history" or "exit" or "quit" or "help" or "clear" or @"\q";

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private bool CanLeave(ApiCommandContext call, string? text)
    {
        if (text is not [':', ..] && target is HostShell hosts && hosts.TryLeaveUser())
            return false;
        if (_queue.Items.All(item => item.IsDeferred) || _hasWarned || !call.Context.CanPrompt)
            return true;
        call.Printer.PrintStatus("the queue has not run. Use :submit, or leave again to drop it. Drafts of edits are kept");
        _hasWarned = true;
        return false;
    }

    /// <summary>Returns null at the end of the input.</summary>
    private async Task<string?> ReadStatementAsync(ApiCommandContext call)
    {
        var prompt = target.FormatPrompt(_queue, _queue.Items.All(item => item.IsDeferred) ? "" : $" [{_queue.Items.Count} queued]");
        var text = (await reader.ReadAsync(prompt, isContinuation: false))?.TrimStart();
        while (text is not null && !IsComplete(text))
        {
            var line = await reader.ReadAsync("> ", isContinuation: true);
            if (line is null || (target is DatabaseShell && line is @"\q" or ":submit" or ":quit"))
            {
                call.Printer.PrintStatus("the unfinished input was discarded");
                _exitCode = ExitCodes.Usage;
                return "";
            }

            text += "\n" + line;
            // Continuing would run the rest of a pasted here-document as commands.
            if (text.Length > AdHocCommand.MaxTextLength * 4)
                throw new CliFailureException($"a command has at most {AdHocCommand.MaxTextLength} characters. Upload a file with :put.");
        }

        if (text is { Length: > 0 }) reader.History.Add(text);
        return text?.TrimEnd();
    }

    private bool IsComplete(string text) => SplitCommand(text.TrimEnd()) switch
    {
        (":now" or ":add" or ":rollback" or ":guard", var command) => target is DatabaseShell || target.IsComplete(command),
        _ => IsOwnCommand(text.TrimEnd()) || target.IsComplete(text),
    };

    private async Task RecordAsync(ApiCommandContext call, string text, LineResult result)
    {
        _exitCode = result.ExitCode;
        if (!IsOwnCommand(text) || SplitCommand(text).Name is ":submit" or ":now")
            target.Status = result.Status;
        if ((result.EndsInput || (result.ExitCode != 0 && target.StopsOnError)) && await reader.DiscardInputAsync())
            call.Printer.PrintStatus(call.Context.CanPrompt ? "the rest of the paste was discarded" : "any remaining input was discarded");
    }

    private async Task<LineResult> RunInterruptiblyAsync(ApiCommandContext call, string text)
    {
        using var interrupt = new InterruptScope(call.Context);
        try
        {
            List<QueuedChange> earlier = [.. _queue.Items.Where(item => !item.IsDeferred)];
            var result = await ExecuteAsync(call with { CancellationToken = interrupt.Token }, text);
            foreach (var change in _queue.Items.Except(earlier).Where(item => !item.IsDeferred))
                _queue.Announce(call, change);
            ExplainQueuedRead(call);
            return result with { EndsInput = result.EndsInput || interrupt.Token.IsCancellationRequested };
        }
        catch (OperationCanceledException) when (!call.CancellationToken.IsCancellationRequested)
        {
            return new(ExitCodes.Cancelled) { EndsInput = true };
        }
        catch (Exception error) when (error is CliFailureException or IOException or UnauthorizedAccessException)
        {
            await call.Context.Error.WriteLineAsync("cavra: " + TerminalTextEscaper.EscapeMultiline(error.Message));
            return new(ExitCodes.Failed) { EndsInput = true };
        }
    }

    private void ExplainQueuedRead(ApiCommandContext call)
    {
        if (_hasExplainedReads || _queue.Items is not [_, .., { Plan: { Effect.Action: "read", Shell.ChangesState: false } }])
            return;
        call.Printer.PrintStatus("(lines run in order, so this read waits for :submit. To look at once: :now COMMAND)");
        _hasExplainedReads = true;
    }

    private async Task<LineResult> ExecuteAsync(ApiCommandContext call, string text)
    {
        if (!IsOwnCommand(text))
            return await target.EnterAsync(call, ExpandHistory(call, text), _queue);
        var (name, argument) = SplitCommand(text);
        return name switch
        {
            ":submit" => await SubmitAsync(call, argument),
            ":now" when argument.Length > 0 => await target.RunAloneAsync(call, ExpandHistory(call, argument), _queue),
            ":add" when argument.Length > 0 => await target.EnqueueAsync(call, ExpandHistory(call, argument), _queue),
            ":undo" => new(await target.Runner.UndoAsync(call, NullIfEmpty(argument))),
            ":put" or ":get" when target is HostShell hosts => new(await hosts.Files.CopyAsync(call, argument, name == ":put", _queue)),
            _ => new(await ManageQueueAsync(call, name, argument)),
        };
    }

    private string ExpandHistory(ApiCommandContext call, string text)
    {
        _previousLine = target is not DatabaseShell || text == "!!" ? HistoryExpander.Expand(text, _previousLine, call.Context.CanPrompt) : text;
        if (_previousLine != text)
            call.Printer.PrintStatus(_previousLine);
        return _previousLine;
    }

    private async Task<int> ManageQueueAsync(ApiCommandContext call, string name, string argument)
    {
        switch (name)
        {
            case ":rollback" or ":guard" when argument.Length > 0:
                await _queue.SetRollbackAsync(call, target.Prepare(argument), null, isGuarded: name == ":guard");
                break;
            case ":no-rollback":
                await _queue.SetRollbackAsync(call, null, argument);
                break;
            case ":drop":
                foreach (var change in SelectChanges(argument))
                    await _queue.DiscardAsync(call, change);
                await _queue.RefreshAsync(call);
                PrintQueue(call);
                break;
            case ":queue":
                PrintQueue(call);
                break;
            case ":help" or "help":
                call.Printer.WriteLines(Help);
                break;
            case "history":
                call.Printer.WriteLines(string.Join('\n', reader.History.Entries));
                break;
            case "clear":
                await call.Context.Out.WriteAsync(call.Context.IsTerminal ? "\e[H\e[2J" : "");
                break;
            default:
                throw new CliFailureException($"{name} is unknown here, or lacks its argument. See :help.", ExitCodes.Usage);
        }

        return ExitCodes.Ok;
    }

    private List<QueuedChange> SelectChanges(string argument) => argument switch
    {
        "" => [.. _queue.Items.TakeLast(1)],
        "all" => [.. _queue.Items],
        _ when int.TryParse(argument, CultureInfo.InvariantCulture, out var number)
            && _queue.Items.ElementAtOrDefault(number - 1) is { } item => [item],
        _ => throw new CliFailureException($"the queue has no entry {argument}. See :queue.", ExitCodes.Usage),
    };

    private void PrintQueue(ApiCommandContext call)
    {
        if (_queue.Items.Count == 0)
            call.Printer.PrintStatus("nothing is queued");
        foreach (var change in _queue.Items)
            _queue.Print(call, change);
    }

    private async Task<LineResult> SubmitAsync(ApiCommandContext call, string argument)
    {
        var mayBeEmpty = target.ExpectsEmptySubmit;
        target.ExpectsEmptySubmit = false;
        if (_queue.Items.Count == 0)
        {
            call.Printer.PrintStatus("nothing is queued");
            return new(mayBeEmpty ? ExitCodes.Ok : ExitCodes.Failed) { Status = target.Status };
        }
        var words = argument.Split(' ').ToList();
        var isLineByLine = words.Remove("--line-by-line");
        var shouldDetach = words is ["--detach", ..] && words.Remove("--detach");
        if (words.Find(word => word.StartsWith("--line", StringComparison.Ordinal)) is { } typo)
            throw new CliFailureException($"{typo} is unknown. Did you mean --line-by-line?", ExitCodes.Usage);
        var reason = NullIfEmpty(string.Join(' ', words).Trim());
        var result = await target.Runner.SubmitAsync(call, _queue, reason, shouldDetach, isLineByLine);
        foreach (var change in _queue.Items)
            _queue.Print(call, change, "still queued: ");
        return result;
    }
}
