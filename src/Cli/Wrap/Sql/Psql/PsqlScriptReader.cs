using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Wrap.Calls;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Reads a script as psql does: it fills in variables outside quotes and comments, and separates statements from commands.</summary>
/// <param name="name">The name in messages, or null for standard input without <c>-f</c>.</param>
internal sealed partial class PsqlScriptReader(PsqlSession session, string text, string? name)
{
    private const int ScriptErrorExitCode = 3;

    private readonly StringBuilder _statement = new();
    private readonly PsqlBranches _branches = new();
    private int _position;
    private int _lineNumber;
    private int _nextLineStart;

    private PsqlPlace Place => new(name is null ? "" : FormattableString.Invariant($"psql:{name}:{_lineNumber}: "), ScriptErrorExitCode)
    {
        Directory = Path.GetDirectoryName(name) ?? "",
        TakeRows = TakeRows,
    };

    /// <param name="path">A file, or <c>-</c> for standard input.</param>
    internal static async Task ReadFileAsync(PsqlSession session, string path, string? name)
    {
        var text = await session.Script.ReadFileAsync(path) ?? throw new ProgramFailureException($"error: {path}: No such file or directory");
        await new PsqlScriptReader(session, text, name).ReadAsync();
    }

    [GeneratedRegex(
        """\G((?<blank>\s+|--[^\n]*)|::|:(?<quote>['"]?)(?<name>\w+)\k<quote>|[Ee]'(?>\\.|''|[^'\\]+)*'?|'[^']*'?|"[^"]*"?|(?<tag>\$([^\W\d]\w*)?\$).*?(\k<tag>|\z)|\w[\w$]*|.)""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex TokenRegex();

    private async Task ReadAsync()
    {
        while (_position < text.Length)
        {
            EnterLines(_position);
            if (text[_position] == '\\')
                await ReadCommandAsync();
            else if (text.AsSpan(_position).StartsWith("/*"))
                ReadBlockComment();
            else
                ReadToken();
        }

        _branches.CheckClosed();
        EnterLines(text.Length - 1);
        EndStatement();
    }

    /// <summary>Counts and echoes the lines up to a position.</summary>
    private void EnterLines(int position)
    {
        while (_nextLineStart <= position)
        {
            var end = FindLineEnd(_nextLineStart);
            if (end > _nextLineStart)
                session.AddEcho("all", text[_nextLineStart..end]);
            _lineNumber++;
            _nextLineStart = end + 1;
        }
    }

    private int FindLineEnd(int start) => text.IndexOf('\n', start) is >= 0 and var end ? end : text.Length;

    /// <summary>The rows start on the next line, and end at <c>\.</c> or with the script.</summary>
    private string TakeRows()
    {
        var start = Math.Min(_nextLineStart, text.Length);
        if (!text.AsSpan(_position..start).IsWhiteSpace())
            throw ClientScript.Refuse("text between COPY and its rows");
        var end = start;
        while (end < text.Length && text.AsSpan(end..FindLineEnd(end)).TrimEnd('\r') is not @"\.")
            end = Math.Min(FindLineEnd(end) + 1, text.Length);

        _position = FindLineEnd(end);
        _lineNumber += text.AsSpan(start.._position).Count('\n') + 1;
        _nextLineStart = _position + 1;
        return text[start..end];
    }

    private void ReadToken()
    {
        var token = TokenRegex().Match(text, _position);
        _position += token.Length;
        if (!_branches.IsActive)
            return;
        if (token.Groups["name"].Success)
            _statement.Append(session.Variables.Expand(token.Groups["name"].Value, token.Groups["quote"].Value) ?? token.Value);
        else if (_statement.Length > 0 || !token.Groups["blank"].Success)
            _statement.Append(token.ValueSpan);
        if (token.ValueSpan is ";")
            EndStatement();
    }

    private void ReadBlockComment()
    {
        var start = _position;
        var depth = 0;
        do
        {
            var change = text.AsSpan(_position) switch
            {
                ['/', '*', ..] => 1,
                ['*', '/', ..] => -1,
                _ => 0,
            };
            depth += change;
            _position += change == 0 ? 1 : 2;
        }
        while (depth > 0 && _position < text.Length);
        if (depth > 0)
            throw ClientScript.Refuse("a comment without its end");
        if (_branches.IsActive)
            _statement.Append(text.AsSpan(start.._position));
    }

    private async Task ReadCommandAsync()
    {
        var line = text[_position..FindLineEnd(_position)];
        var commandName = PsqlCommand.ReadName(line);
        var command = _branches.Evaluates(commandName) ? PsqlCommand.Parse(line, session.Variables) : null;
        _position += command?.Text.Length ?? PsqlCommand.Measure(line);
        if (PsqlBranches.IsConditional(commandName))
            _branches.Apply(commandName, command is null ? null : string.Join(' ', command.Arguments));
        else if (command is not null)
            await RunCommandAsync(command);
    }

    private async Task RunCommandAsync(PsqlCommand command)
    {
        if (command is { Name: "g" or "gx", Arguments: [] } && _statement.Length > 0)
        {
            var format = session.Format;
            session.Format = format with { IsExpanded = format.IsExpanded || command.Name == "gx" };
            EndStatement();
            session.Format = format;
        }
        else if (command.IsQuit)
        {
            _position = _nextLineStart = text.Length;
            _branches.CloseAll();
        }
        else
        {
            await new PsqlCommandRunner(session, Place).RunAsync(command);
        }
    }

    private void EndStatement()
    {
        var statement = _statement.ToString().TrimEnd('\n');
        _statement.Clear();
        if (statement.Length == 0)
            return;
        session.AddEcho("queries", statement);
        session.AddSql(statement, Place);
    }
}
