using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>A script after the mysql client's <c>DELIMITER</c> lines have been applied. Every character keeps its position.</summary>
public sealed partial class MySqlDelimiters
{
    private readonly HashSet<int> _ends = [];
    private string _delimiter = ";";

    public MySqlDelimiters(string sql)
    {
        Text = sql.Contains("delimiter", StringComparison.OrdinalIgnoreCase) ? Apply(sql) : sql;
    }

    /// <summary>The script without those lines, and with a semicolon for each delimiter.</summary>
    public string Text { get; }

    public bool IsUsed { get; private set; }

    /// <summary>Whether the script ends before it has gone back to the semicolon.</summary>
    public bool IsOpen => _delimiter != ";";

    /// <summary>Returns whether the statement defines or runs a program, whose body can have semicolons.</summary>
    public static bool IsProgram(string statement) => StartsProgram(SqlTokenizer.Tokenize(statement, SqlDialect.MySql).Items, 0);

    /// <summary>Returns a script in which the statement's own semicolons do not end it.</summary>
    internal static string Wrap(string statement)
    {
        var delimiter = "$$";
        while (statement.Contains(delimiter, StringComparison.Ordinal))
            delimiter += "$";
        return $"DELIMITER {delimiter}\n{statement}\n{delimiter}\nDELIMITER ;";
    }

    /// <summary>Returns the tokens of <see cref="Text"/>. A semicolon inside a program is a value, so that it ends no statement.</summary>
    internal SqlTokenizeResult Tokenize()
    {
        var tokens = SqlTokenizer.Tokenize(Text, SqlDialect.MySql);
        if (!IsUsed)
            return tokens;

        var items = tokens.Items.ToArray();
        var isInProgram = false;
        for (var index = 0; index < items.Length; index++)
        {
            if (index == 0 || items[index - 1].Matches(";"))
                isInProgram = StartsProgram(items, index);
            if (isInProgram && items[index].Matches(";") && !_ends.Contains(tokens.Ranges[index].Start.Value))
                items[index] = new(SqlTokenKind.Value, ";");
        }

        return tokens with { Items = items };
    }

    private static bool StartsProgram(IReadOnlyList<SqlToken> tokens, int start)
    {
        const int MaxHeadingTokens = 16;
        var words = tokens.Skip(start).Take(MaxHeadingTokens).Where(token => token.Kind == SqlTokenKind.Word).Select(token => token.Text).ToList();
        if (words is not ["create" or "alter", .. var heading])
            return words is ["begin", "not", "atomic", ..];

        var rest = heading.SkipWhile(word => word is "or" or "replace" or "aggregate").ToList();
        var kind = rest is ["definer", ..] ? rest.Find(word => word == "view" || IsProgramKind(word)) : rest.FirstOrDefault();
        return IsProgramKind(kind);
    }

    private static bool IsProgramKind(string? word) => word is "procedure" or "function" or "trigger" or "event";

    /// <summary>Returns the length of the string, quoted name or comment at the start, or 0.</summary>
    private static int MeasureSkipped(ReadOnlySpan<char> text)
    {
        if (text is ['#', ..] or ['-', '-'] or ['-', '-', <= ' ', ..])
            return text.IndexOf('\n') is >= 0 and var lineEnd ? lineEnd : text.Length;
        if (text is ['/', '*', not '!', ..])
            return text[2..].IndexOf("*/") is >= 0 and var commentEnd ? commentEnd + 4 : text.Length;
        if (text[0] is not ('\'' or '"' or '`'))
            return 0;

        var position = 1;
        while (position < text.Length && text[position] != text[0])
            position += text[position] == '\\' && text[0] != '`' ? 2 : 1;
        return Math.Min(position + 1, text.Length);
    }

    [GeneratedRegex(
        @"\Gdelimiter([ \t]+(?<text>[^\s\\'""`]{1,15})|(?<text>;))([ \t]+(--|#)[^\n]*|[ \t\r]*)(?=\n|\z)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CommandRegex();

    private string Apply(string sql)
    {
        var text = sql.ToCharArray();
        var isInStatement = false;
        for (var position = 0; position < sql.Length;)
        {
            var rest = sql.AsSpan(position);
            int length;
            if (!isInStatement && rest[0] is 'd' or 'D' && CommandRegex().Match(sql, position) is { Success: true } command)
            {
                length = command.Length;
                text.AsSpan(position, length).Fill(' ');
                _delimiter = command.Groups["text"].Value;
                IsUsed = true;
            }
            else if (rest.StartsWith(_delimiter))
            {
                length = _delimiter.Length;
                text.AsSpan(position, length).Fill(' ');
                text[position] = ';';
                _ends.Add(position);
                isInStatement = false;
            }
            else
            {
                length = MeasureSkipped(rest);
                isInStatement |= length == 0 ? rest[0] > ' ' : rest[0] is '\'' or '"' or '`';
            }

            position += Math.Max(length, 1);
        }

        return new(text);
    }
}
