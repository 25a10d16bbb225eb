using Cavra.Actors.Cli.Terminal;
using PrettyPrompt;
using PrettyPrompt.Consoles;
using PrettyPrompt.Highlighting;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>Reads a line: with editing on a terminal, and plainly from a pipe or a dumb terminal.</summary>
internal sealed class LineReader(CliContext context, ShellHistory history)
{
    private const int MinWidth = 20;

    internal ShellHistory History => history;

    /// <summary>Returns null at the end of the input, and for Ctrl-C in a continuation line.</summary>
    internal async Task<string?> ReadAsync(string prompt, bool isContinuation)
    {
        prompt = TerminalTextEscaper.EscapeLine(prompt);
        var token = context.CancellationToken;
        // Reading blocks and ignores cancellation.
        if (context is { CanPrompt: true, IsTerminal: true } && Console.BufferWidth >= MinWidth)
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

        var keys = new ReadlineKeys(history.Entries);
        await using var editor = new Prompt(callbacks: keys, console: new TypingConsole(), configuration: new(prompt: new FormattedString(prompt)));
        var result = await editor.ReadLineAsync();
        if (keys.IsEndOfInput || (isContinuation && !result.IsSuccess))
            return null;
        return result.Text.Replace(ReadlineKeys.TabSign, '\t').ReplaceLineEndings("\n");
    }

    /// <summary>Treats pasted text like typed text, so that each of its lines is entered, and leaves signals to the CLI.</summary>
    private sealed class TypingConsole : SystemConsole, IConsole
    {
        event ConsoleCancelEventHandler IConsole.CancelKeyPress
        {
            add { }
            remove { }
        }

        bool IConsole.KeyAvailable => false;

        void IConsole.SetModifyOtherKeys(bool enabled)
        {
        }
    }
}
