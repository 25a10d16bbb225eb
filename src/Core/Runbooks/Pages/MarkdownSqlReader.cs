using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Notebooks;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Reads a code block of SQL, without the prompts and results of a client's transcript.</summary>
internal static class MarkdownSqlReader
{
    private static readonly string[] Languages = ["sql", "psql", "pgsql", "postgres", "postgresql", "mysql", "mariadb"];

    public static bool IsSqlLanguage(string language) => Languages.Contains(language);

    /// <summary>Returns whether the SQL is read-only. Planning checks again for the database's dialect.</summary>
    public static bool IsQuery(string sql) => MarkdownPlaceholderParser.Replace(sql, _ => "1") is var filled
        && SqlEngines.All.Any(engine => ReadOnlySqlParser.IsReadOnly(filled, engine.Dialect));

    /// <summary>Returns the statements, and the step fields from comments such as <c>-- database: shop</c> at the top.</summary>
    public static MarkdownCommandBlock Parse(List<string> lines, int firstLine)
    {
        var fields = lines.TakeWhile(IsFieldComment).Select(line => "#" + line[2..]).ToList();
        var body = lines[fields.Count..];
        var statements = body.Sum(line => line.Length + 1) > AdHocCommand.MaxTextLength ? body : RemoveTranscript(body);
        return MarkdownCommandBlock.Parse(fields, firstLine) with
        {
            Script = string.Join('\n', statements).Trim(),
            Shell = CommandBlock.SqlShell,
            IsMarkedShell = true,
        };
    }

    private static bool IsFieldComment(string line) => line.TrimEnd() == "-- rollback"
        || (line.Split(": ") is [['-', '-', ' ', .. var name], _, ..] && name is not ("sql" or "id" or "outputs" or "name" or "description")
            && DatabaseStepFields.Substitute.AllowsField(name));

    /// <summary>Only lines between statements are removed. A part of a statement, without its WHERE clause, could change more rows.</summary>
    private static List<string> RemoveTranscript(List<string> lines)
    {
        var kept = new List<string>();
        var pending = "";
        var hasPrompts = lines.Exists(ForeignCodeDetector.HasSqlPrompt);
        var isInResult = false;
        foreach (var (index, line) in lines.Index())
        {
            var prompt = hasPrompts ? PromptRegex.Match(line).Value : "";
            var text = line[prompt.Length..];
            var next = lines.ElementAtOrDefault(index + 1) ?? "";
            if (pending.Length == 0)
            {
                isInResult = hasPrompts ? prompt.Trim() is "" or "->"
                    : ResultRuleRegex.IsMatch(line) || (line.Contains(" | ", StringComparison.Ordinal) && ResultRuleRegex.IsMatch(next)
                        && !ForeignCodeDetector.StartsWithSql(line)) || (isInResult && line.Trim().Length > 0);
                if (isInResult || DisplayCommandRegex.IsMatch(text))
                    continue;
            }

            kept.Add(text);
            pending += text + "\n";
            if (SqlTokenizer.Tokenize(pending, SqlEngines.Default.Dialect).Items
                is [] or [.., { Kind: SqlTokenKind.ClientCommand } or { Kind: SqlTokenKind.Symbol, Text: ";" }])
                pending = "";
        }

        return kept;
    }

    private static BoundedRegex PromptRegex => field ??= new(
        @"^\s*((mysql|(MariaDB|MySQL) \[[\w()-]+\]|-)>|[\w-]*=[*!]?[#>]|\w+[('$-][*!]?[#>])( |$)", RegexOptions.ExplicitCapture);

    // Matches the rule under psql's headings, the frame of a MySQL table, and the start of an expanded row.
    private static BoundedRegex ResultRuleRegex => field ??= new(
        @"^\s*(-{2,}\+-[-+]*\s*$|\+--|-\[ RECORD |\*{9,} \d+\. row)", RegexOptions.ExplicitCapture);

    private static BoundedRegex DisplayCommandRegex => field ??= new(@"^\s*\\(x|q|timing|pset)( +\w+){0,2};?\s*$", RegexOptions.ExplicitCapture);
}
