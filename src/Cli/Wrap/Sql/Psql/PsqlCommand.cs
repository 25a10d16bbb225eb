using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>A backslash command of psql.</summary>
/// <param name="Text">The command as written. Another command or SQL can follow it on its line.</param>
internal sealed partial record PsqlCommand(string Text, string Name, List<string> Arguments)
{
    internal bool IsQuit => Name is "q" or "quit";

    /// <inheritdoc cref="Parse"/>
    internal static string ReadName(string line) =>
        string.Concat(line.Skip(1).TakeWhile(character => character != '\\' && !char.IsWhiteSpace(character)));

    /// <summary>Returns the length of a command that does not run, without evaluating its arguments.</summary>
    /// <inheritdoc cref="Parse"/>
    internal static int Measure(string line) => ReadName(line) is "copy" or "!" ? line.Length : SkippedRegex().Match(line).Length;

    /// <param name="line">A line from its backslash on.</param>
    internal static PsqlCommand Parse(string line, PsqlVariables variables)
    {
        var name = ReadName(line);
        if (name.Equals("copy", StringComparison.OrdinalIgnoreCase))
            return new(line, "copy", []);

        var arguments = new List<string>();
        var end = name.Length + 1;
        for (var part = PartRegex().Match(line, end); part.Success; part = part.NextMatch())
        {
            end += part.Length;
            if (part.Groups["space"].Length > 0 || arguments.Count == 0)
                arguments.Add("");
            arguments[^1] += Evaluate(part, variables);
        }

        var rest = line[end..].TrimStart();
        if (rest is [not '\\', ..])
            throw ClientScript.Refuse($@"\{name} with a shell command or an open quote", "Pass the value with -v.");
        var separatorLength = rest.StartsWith(@"\\", StringComparison.Ordinal) ? 2 : 0;
        return new(line[..(line.Length - rest.Length + separatorLength)], name, arguments);
    }

    [GeneratedRegex(
        """\G(?<space>\s*)(?<part>'(?<text>(?>\\.|''|[^'\\])*)'|"[^"]*"|:\{\?(?<tested>\w+)\}|:(?<quote>['"]?)(?<name>\w+)\k<quote>|[^\s\\'"`])""",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PartRegex();

    [GeneratedRegex("""\A\\(?>'(?>\\.|[^'\\])*'|"[^"]*"|`[^`]*`|[^\\])*(\\\\)?""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SkippedRegex();

    [GeneratedRegex(@"''|\\([0-7]{1,3}|x[0-9A-Fa-f]{1,2}|.)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EscapeRegex();

    private static string Evaluate(Match part, PsqlVariables variables)
    {
        if (part.Groups["text"].Success)
            return EscapeRegex().Replace(part.Groups["text"].Value, escape => Unescape(escape.Value[1..]));
        if (part.Groups["tested"].Success)
            return variables.Find(part.Groups["tested"].Value) is null ? "FALSE" : "TRUE";
        var value = part.Groups["name"].Success ? variables.Expand(part.Groups["name"].Value, part.Groups["quote"].Value) : null;
        return value ?? part.Groups["part"].Value;
    }

    private static string Unescape(string code) => code switch
    {
        "n" => "\n",
        "t" => "\t",
        "b" => "\b",
        "r" => "\r",
        "f" => "\f",
        ['x', _, ..] => ToCharacter(Convert.ToInt32(code[1..], 16)),
        [>= '0' and <= '7', ..] => ToCharacter(Convert.ToInt32(code, 8)),
        _ => code,
    };

    private static string ToCharacter(int code) =>
        char.IsAscii((char)code) ? char.ConvertFromUtf32(code) : throw ClientScript.Refuse("an escaped byte", "Write the character itself.");
}
