using Cavra.Actors.Cli.Terminal;
using PrettyPrompt;
using PrettyPrompt.Consoles;
using PrettyPrompt.Highlighting;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>Reads a line: with editing on a terminal, and plainly from a pipe or a dumb terminal.</summary>
internal sealed class LineReader(CliContext context, ShellHistory history)
{
    private const int MinWidth = 20;

    private static readonly TimeSpan KeyInterval = TimeSpan.FromMilliseconds(50);

    private readonly PasteBuffer _paste = new();
    private bool _hasEnded;

    internal ShellHistory History => history;

    /// <summary>Lists the paths that start with a text.</summary>
    internal Func<string, Task<List<string>>>? CompletePath { get; set; }

    private bool CanEdit => context is { CanPrompt: true, IsTerminal: true } && Console.BufferWidth >= MinWidth;

    private bool HasKeyboard => context.CanPrompt && !Console.IsInputRedirected;

    /// <summary>Discards the rest of a paste, or of piped input. Returns false if there certainly was none.</summary>
    internal async Task<bool> DiscardInputAsync()
    {
        _hasEnded = !context.CanPrompt;
        if (HasKeyboard)
            await _paste.CollectAsync(context);
        return _paste.Clear() || _hasEnded;
    }

    /// <summary>Asks for one of the words, or its first letter. Returns null for Ctrl-C and at the end of the input.</summary>
    internal async Task<string?> ChooseAsync(string question, List<string> choices)
    {
        while (await AskAsync(question) is { } answer)
        {
            if (choices.Find(choice => answer.Trim() is [_, ..] start && choice.StartsWith(start, StringComparison.Ordinal)) is { } chosen)
                return chosen;
        }
        return null;
    }

    /// <summary>Reads an answer that is typed after the question, so never the rest of a paste.</summary>
    internal async Task<string?> AskAsync(string question)
    {
        if (CanEdit)
            await _paste.CollectAsync(context);
        return await new LineReader(context, history).ReadAsync(question, isContinuation: true);
    }

    /// <summary>Returns whether a key was pressed within the time.</summary>
    internal async Task<bool> WaitForKeyAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var waited = TimeSpan.Zero; waited < timeout; waited += KeyInterval)
        {
            if (HasKeyboard && Keyboard.HasKey)
            {
                Keyboard.ReadKey();
                return true;
            }
            await Task.Delay(KeyInterval, context.Time, cancellationToken);
        }
        return false;
    }

    /// <summary>Returns null at the end of the input, and for Ctrl-C in a continuation line.</summary>
    internal async Task<string?> ReadAsync(string prompt, bool isContinuation)
    {
        if (_hasEnded)
            return null;
        prompt = TerminalTextEscaper.EscapeLine(prompt);
        var token = context.CancellationToken;
        // Reading blocks and ignores cancellation.
        if (CanEdit)
            return await Task.Run(() => EditAsync(prompt, isContinuation), token).WaitAsync(token);
        using var interrupt = new InterruptScope(context);
        if (context.CanPrompt)
            await context.Error.WriteAsync(prompt);
        return await Task.Run(context.In.ReadLine, token).WaitAsync(token);
    }

    private async Task<string?> EditAsync(string prompt, bool isContinuation)
    {
        // The editor indents wrapped lines by the prompt's width.
        if (prompt.Length > Console.BufferWidth * 2 / 3)
        {
            await context.Out.WriteLineAsync(prompt[..^2]);
            prompt = prompt[^2..];
        }

        var keys = new ReadlineKeys(history.Entries, _paste, CompletePath);
        var console = new TypingConsole(_paste);
        await using var editor = new Prompt(callbacks: keys, console: console, configuration: new(prompt: new FormattedString(prompt)));
        var result = await editor.ReadLineAsync();
        await _paste.CollectAsync(context);
        if (keys.IsEndOfInput || (isContinuation && !result.IsSuccess))
            return null;
        return result.Text.Replace(ReadlineKeys.TabSign, '\t').ReplaceLineEndings("\n");
    }

    /// <summary>Treats pasted text like typed text, so that each of its lines is entered, and leaves signals to the CLI.</summary>
    private sealed class TypingConsole(PasteBuffer paste) : SystemConsole, IConsole
    {
        event ConsoleCancelEventHandler IConsole.CancelKeyPress
        {
            add { }
            remove { }
        }

        bool IConsole.KeyAvailable => false;

        ConsoleKeyInfo IConsole.ReadKey(bool intercept) => paste.ReadKey();

        void IConsole.SetModifyOtherKeys(bool enabled)
        {
        }
    }
}
