using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Recognizes SQL and configuration files. A shell accepts some of their lines, such as <c>set lock_timeout to '5s';</c>.</summary>
internal static class ForeignCodeDetector
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;
    private const int MaxExaminedLength = 500;

    /// <summary>Returns whether the text starts with an SQL statement, a <c>psql</c> command or a database client's prompt.</summary>
    public static bool StartsWithSql(string text) =>
        text.AsSpan(0, Math.Min(text.Length, MaxExaminedLength)) is var start
        && (SqlStatementRegex.IsMatch(start) || TerminatedStatementRegex.IsMatch(start) || SqlPromptRegex.IsMatch(start));

    /// <summary>Returns whether the first line that is not a comment starts SQL.</summary>
    /// <param name="language">The block's language. If it is SQL, a word that is also a program, such as <c>kill</c>, is a keyword.</param>
    public static bool IsSql(IEnumerable<string> lines, string language)
    {
        var code = string.Join('\n', lines.SkipWhile(l => IsBlankOrComment(l) || l.TrimStart() is ['-', '-', ..] or ['/', '*', ..]).Take(5));
        return StartsWithSql(code) || (language.Contains("sql", StringComparison.Ordinal) && AmbiguousKeywordRegex.IsMatch(code));
    }

    public static bool HasSqlPrompt(string line) => SqlPromptRegex.IsMatch(line);

    /// <summary>Returns whether the lines, without their comments, are YAML or an INI file.</summary>
    public static bool IsConfiguration(IEnumerable<string> lines)
    {
        var code = lines.Where(l => !IsBlankOrComment(l)).Select(l => MarkdownText.Truncate(l, MaxExaminedLength)).ToList();
        if (code.Count == 0 || !EntryRegex.IsMatch(code[0]))
            return false;
        var indentation = code[0].Length - code[0].TrimStart().Length;
        // A single label above indented commands, such as `Example:`, is not a mapping.
        return code.Where(l => l.Length - l.TrimStart().Length <= indentation).All(EntryRegex.IsMatch)
            && (code.Count == 1 || !code[0].TrimEnd().EndsWith(':') || EntryRegex.IsMatch(code[1]));
    }

    /// <summary>Returns whether a line starts a YAML value that the following, more indented lines belong to.</summary>
    public static bool StartsYamlText(string line) => BlockScalarRegex.IsMatch(MarkdownText.Truncate(line, MaxExaminedLength));

    public static bool IsBlankOrComment(string line) => line.TrimStart() is "" or ['#', ..];

    private static BoundedRegex SqlStatementRegex => field ??= new(
        @"\A\s*(\(*select\s+(?!\w+\s+in\b|\w+\s*;\s*do\b)\S|insert\s+(ignore\s+)?into\s|replace\s+into\s|merge\s+into\s|delete\s+from\s"
            + @"|update\s+(only\s+)?\S+\s+((as\s+)?\w+\s+)?set\s|with\s+(recursive\s+)?\w+\s*(\([^()]*\)\s*)?as\s|truncate\s+(table|only)\s"
            + @"|(create|alter|drop)\s+(or\s+replace|unique|temp|temporary|materialized|table|index|view|database|schema|user|role|system|extension|function"
            + @"|procedure|trigger|sequence|type|publication|subscription|tablespace)\s|(grant|revoke)\s[^\n]*\s(to|from)\s|vacuum(\s|$)"
            + @"|(reindex|analyze|optimize|repair|lock|check)\s+(\(|(index|table|database|schema|verbose)\b)|refresh\s+materialized\s"
            + @"|(analyze|reindex|show|truncate)[ \t]+[\w.]+[ \t]*(\n|\z)"
            + @"|explain\s+(\(|(analyze|select|insert|update|delete|with)\b)|show\s+(full|global|slave|replica|master|create|engine|processlist|databases|tables)\b"
            + @"|(start|stop|reset)\s+(slave|replica|transaction)\b|kill\s+(query|connection)\s|copy\s[^\n]*\s(from|to)\s+('|stdin|stdout)"
            + @"|set\s+(@|(global|session|local|persist|role|transaction|names|time\s+zone)\s|[a-z][\w.]*(\s+to\s|\s*=))|do\s+\$\w*\$"
            + @"|\\(d[a-z]{0,2}\+?|[clqx]\+?|timing|connect|conninfo|copy|watch|p?set)(\s|$))", Options);

    // A shell command rarely ends with a semicolon. Options, variables and paths show that it is one anyway, as in `kill -HUP $pid;`.
    private static BoundedRegex TerminatedStatementRegex => field ??= new(
        @"\A\s*(abort|alter|analyze|begin|call|change|checkpoint|cluster|comment|commit|create|desc|describe|discard|drop|end|exec|execute|explain|flush"
            + @"|kill|lock|prepare|purge|reindex|rename|reset|rollback|savepoint|set|show|shutdown|start|stop|table|truncate|unlock|use)"
            + @"([ \t]+(?![-+])[^\s;$/|&]+)*[ \t]*(;|\\G)[ \t]*(--.*)?(\n|\z)", Options);

    private static BoundedRegex SqlPromptRegex => field ??= new(
        @"\A\s*((mysql|sqlite|sql|(MariaDB|MySQL) \[[\w()-]+\])>|[\w-]*=[*!]?[#>]|\w+[(-][*!]?#)( |$)", Options);

    private static BoundedRegex AmbiguousKeywordRegex => field ??= new(@"\A\s*(kill|truncate|exec|shutdown|source|declare|wait)\s+[^\s/$-]", Options);

    // Matches `key:`, `key: value`, `key = value`, `[section]`, a list item or a document marker.
    private static BoundedRegex EntryRegex => field ??= new(
        @"^\s*([""']?[\w./-]+[""']?(:|\s+=)(\s|$)|\[[\w .:""-]+\]\s*$(?<! \]\s*)|-(\s|$)|---|\.\.\.\s*$)", RegexOptions.ExplicitCapture);

    private static BoundedRegex BlockScalarRegex => field ??= new(@"^\s*(-|(- )?[\w./-]+:)\s+[|>][-+\d]{0,2}\s*$", RegexOptions.ExplicitCapture);
}
