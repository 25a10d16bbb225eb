using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Wrap.Sql.MySql;

/// <summary>Reads a script as the mysql client does: it splits statements at the delimiter, and applies the client's own commands.</summary>
/// <param name="file">The name of a sourced file, or null.</param>
internal sealed partial class MySqlScriptReader(ClientScript script, MySqlTableFormatter formatter, string text, string? file = null)
{
    private const string ErrorLabel = "ERROR:  ";

    private readonly StringBuilder _statement = new();
    private int _position;
    private int _line = 1;
    private int _firstLine;

    internal string Delimiter { get; set; } = ";";

    internal async Task ReadAsync()
    {
        while (_position < text.Length)
        {
            var rest = text.AsSpan(_position);
            if (_statement.Length == 0 && CommandRegex().Match(text, _position) is { Success: true } command)
                await RunCommandAsync(command);
            else if (rest.StartsWith(Delimiter))
                EndStatement(Delimiter.Length, formatter);
            else if (rest is ['\\', 'g' or 'G', ..])
                EndStatement(2, formatter with { IsVertical = formatter.IsVertical || rest[1] == 'G' });
            else
                ReadToken();
        }

        EndStatement(0, formatter);
    }

    [GeneratedRegex(
        @"\G((?<name>delimiter)[ \t]+(?<value>\S+)[^\n]*|(?<name>source|\\\.|use)[ \t]+(?<value>[^;\n]+)|(?<name>quit|exit|\\q)(?=[ \t\r]*(;|\n|\z)))",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex CommandRegex();

    [GeneratedRegex(
        """\G((?<blank>\s+|(\#|--(?=\s|\z))[^\n]*|/\*(?![!+]|M!).*?(\*/|\z))|'(?>\\.|[^'\\]+)*'?|"(?>\\.|[^"\\]+)*"?|`[^`]*`?|\\N|\w+|.)""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex TokenRegex();

    [GeneratedRegex(@"\Aload\s+(data|xml)\s+(\w+\s+)?local\b", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex LocalLoadRegex();

    private void Advance(int length)
    {
        _line += text.AsSpan(_position, length).Count('\n');
        _position += length;
    }

    private void ReadToken()
    {
        var token = TokenRegex().Match(text, _position);
        if (token.ValueSpan is @"\")
            throw ClientScript.Refuse("this backslash command", "Use SQL or the shell instead.");
        if (_statement.Length == 0)
            _firstLine = _line;
        if (_statement.Length > 0 || !token.Groups["blank"].Success)
            _statement.Append(token.ValueSpan);
        Advance(token.Length);
    }

    private async Task RunCommandAsync(Match command)
    {
        var value = command.Groups["value"].Value.Trim();
        _firstLine = _line;
        Advance(command.Length);
        switch (command.Groups["name"].Value.ToLowerInvariant())
        {
            case "delimiter":
                Delimiter = value;
                break;
            case "use":
                _statement.Append("USE ").Append(value.EndsWith(Delimiter, StringComparison.Ordinal) ? value[..^Delimiter.Length] : value);
                EndStatement(0, formatter);
                break;
            case "source" or @"\.":
                var content = await script.ReadFileAsync(value) ?? throw new ProgramFailureException($"Failed to open file '{value}', error: 2");
                var reader = new MySqlScriptReader(script, formatter, content, value) { Delimiter = Delimiter };
                await reader.ReadAsync();
                Delimiter = reader.Delimiter;
                break;
            default:
                _position = text.Length;
                break;
        }
    }

    private void EndStatement(int delimiterLength, MySqlTableFormatter format)
    {
        var place = FormattableString.Invariant($"at line {_firstLine}") + (file is null ? "" : $" in file: '{file}'");

        if (LocalLoadRegex().IsMatch(_statement.ToString()))
            throw ClientScript.Refuse("LOAD DATA LOCAL", $@"Use: {CliExecutable.Name} sql DATABASE ""\copy TABLE FROM 'FILE' CSV""");

        // Under another delimiter, the text is either one stored program or several statements.
        foreach (var statement in SqlScript.SplitText(SqlScript.JoinStatements([_statement.ToString()], script.Engine), script.Engine))
            script.Add(new(statement, result => PrintTables(result, format)) { PrintError = result => PrintError(result, place) });
        _statement.Clear();
        Advance(delimiterLength);
    }

    private void PrintTables(StatementResult result, MySqlTableFormatter format) =>
        script.Output.Write(string.Concat(result.Tables.Select(format.Format)));

    /// <summary>The client prints no warnings.</summary>
    private int PrintError(StatementResult result, string place)
    {
        foreach (var message in result.Messages.SkipWhile(message => !message.StartsWith(ErrorLabel, StringComparison.Ordinal)))
        {
            var isError = message.StartsWith(ErrorLabel, StringComparison.Ordinal);
            script.Output.WriteError(isError ? $"ERROR {result.ErrorCode} {place}: {message[ErrorLabel.Length..]}\n" : message + "\n");
        }

        return ExitCodes.Failed;
    }
}
