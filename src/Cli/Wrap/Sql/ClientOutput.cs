using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>The streams of a database client. No value can control a terminal, and everything else gets the exact text.</summary>
internal sealed class ClientOutput(CliContext console)
{
    private string? _resultFile;

    internal static string Pad(int count) => new(' ', Math.Max(0, count));

    /// <summary>Returns the width on a screen. As in the clients, a control character is one column wide.</summary>
    internal static int Measure(string text) => Ascii.IsValid(text)
        ? text.Length
        : TerminalLineWrapper.GetDisplayWidth(string.Concat(text.Select(character => char.IsControl(character) ? ' ' : character)));

    internal void Write(string text) => console.Out.Write(console.IsTerminal ? TerminalTextEscaper.EscapeMultiline(text) : text);

    internal void WriteError(string text) => console.Error.Write(console.IsErrorTerminal ? TerminalTextEscaper.EscapeMultiline(text) : text);

    internal void WriteResult(string text)
    {
        if (_resultFile is null)
            Write(text);
        else
            File.AppendAllText(_resultFile, text);
    }

    /// <summary>Empties a file and sends later results to it. Null selects standard output again.</summary>
    internal void RedirectResults(string? path)
    {
        _resultFile = path;
        if (path is not null)
            File.WriteAllText(path, "");
    }
}
