using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>Reads the user's answers in guided mode, from a terminal or from lines that were piped in.</summary>
internal sealed class AnswerReader
{
    private readonly CliContext _context;
    private readonly TextReader _input;

    private AnswerReader(CliContext context, TextReader input) => (_context, _input) = (context, input);

    /// <summary>Whether a person is typing. Piped answers were written in advance, so they cannot react to a failure.</summary>
    internal bool IsInteractive => _context.CanPrompt;

    /// <summary>Returns null if there is no terminal and nothing was piped in, as under cron or in a CI job.</summary>
    internal static async Task<AnswerReader?> OpenAsync(CliContext context)
    {
        if (context.CanPrompt) return new(context, context.In);
        var piped = PipedInputReader.StartIfRedirected(context) is { } pipe
            ? await pipe.ReadToEndAsync(
                () => InputUse.Possible, () => context.Error.WriteLine("waiting for answers on standard input"), context.CancellationToken)
            : null;
        return piped is { Length: > 0 } ? new(context, new StringReader(UserTextFileReader.Decode("-", piped))) : null;
    }

    /// <summary>Shows a prompt and returns the answer.</summary>
    /// <exception cref="EndOfStreamException">The input has ended.</exception>
    internal async Task<string> AskAsync(string prompt, bool isSecret = false)
    {
        var isHidden = isSecret && IsInteractive && !Console.IsInputRedirected;
        // Polling the keyboard turns off the terminal's echo. Do that before the prompt appears, so that a pasted secret is never shown.
        if (isHidden) _ = Keyboard.HasKey;
        await _context.Error.WriteAsync(TerminalTextEscaper.EscapeLine(prompt));
        await _context.Error.FlushAsync(_context.CancellationToken);
        // Reading from the console blocks and ignores cancellation, so Ctrl-C would have no effect on this thread.
        var answer = await Task.Run(() => isHidden ? ReadWithoutEcho() : _input.ReadLine()).WaitAsync(_context.CancellationToken);
        if (!IsInteractive || isHidden || answer is null)
            await _context.Error.WriteLineAsync(isSecret ? "" : TerminalTextEscaper.EscapeLine(answer));
        return answer ?? throw new EndOfStreamException();
    }

    /// <summary>Lets the user change a command. Returns null if the user entered nothing.</summary>
    internal async Task<string?> EditAsync(string command)
    {
        if (IsInteractive && (_context.GetVariable("VISUAL") ?? _context.GetVariable("EDITOR")) is { } editor)
            return await RunEditorAsync(editor, command) is { Length: > 0 } edited ? edited : null;
        await _context.Error.WriteLineAsync("Enter the new command, followed by an empty line. To keep the current command, just press Enter.");
        var lines = new List<string>();
        while (await AskAsync("> ") is { Length: > 0 } line) lines.Add(line);
        return lines.Count == 0 ? null : string.Join('\n', lines);
    }

    internal static string? ReadWithoutEcho()
    {
        var text = new StringBuilder();
        for (var key = Keyboard.ReadKey(); key.Key != ConsoleKey.Enter; key = Keyboard.ReadKey())
        {
            if (key.KeyChar == '\u0004') return null;
            if (key.Key == ConsoleKey.Backspace) text.Length = Math.Max(0, text.Length - 1);
            else if (!char.IsControl(key.KeyChar)) text.Append(key.KeyChar);
        }

        return text.ToString();
    }

    private async Task<string> RunEditorAsync(string editor, string command)
    {
        var folder = Directory.CreateTempSubdirectory("cavra-block-");
        try
        {
            var file = Path.Combine(folder.FullName, "block.sh");
            await File.WriteAllTextAsync(file, command + "\n", _context.CancellationToken);
            var exitCode = await LocalEditor.RunAsync(editor, file, _context.CancellationToken);
            return exitCode == 0
                ? UserTextFileReader.Decode(file, await File.ReadAllBytesAsync(file, _context.CancellationToken)).ReplaceLineEndings("\n").Trim('\n')
                : throw new CliFailureException($"the editor '{editor}' exited with code {exitCode}, so the command was not changed");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
