using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Finds the kinds of SQL statement that policy rules match, wherever they occur in a text. Comments and strings are skipped, except for
/// strings that hold code and for text whose quoting is ambiguous.
/// </summary>
internal static partial class SqlStatementClassifier
{
    public const string DropDatabase = "drop-database";
    public const string Drop = "drop";
    public const string Truncate = "truncate";
    public const string Delete = "delete";
    public const string UpdateAll = "update-all";
    public const string Program = "program";
    public const string ClientEscape = "client-escape";

    private const int MaxDepth = 8;

    /// <summary>All statement kinds that a rule can match.</summary>
    public static readonly IReadOnlySet<string> All =
        new HashSet<string>([DropDatabase, Drop, Truncate, Delete, UpdateAll, Program, ClientEscape], StringComparer.Ordinal);

    private static readonly string[] HarmlessClientCommands =
        ["x", "timing", "pset", "conninfo", "l", "l+", "q", "echo", "a", "t", "z", "encoding", "crosstabview", "gx", "set", "unset", "c",
            "connect", "copy"];

    private static readonly string[] QueryKeywords = ["select", "show", "explain", "describe", "desc", "with", "values", "table", "use"];

    private static readonly string[] WriteKeywords =
    [
        "insert", "update", "delete", "merge", "into", "call", "execute", "create", "alter", "grant", "revoke", "kill", "load_extension", "writefile",
        "edit", "sys_exec", "sys_eval",
    ];

    /// <summary>
    /// Returns whether a text consists of queries without an obvious write. This is only a heuristic: a read-only allow list entry accepts
    /// such a text, but it needs manual approval unless <see cref="ReadOnlySqlParser"/> also accepts it.
    /// </summary>
    public static bool LooksLikeQuery(string sql, SqlDialect dialect)
    {
        if (sql.AsSpan().ContainsAny('\\', '#') || sql.Contains("/*", StringComparison.Ordinal))
            return false;
        var tokens = SqlTokenizer.Tokenize(sql, dialect).Items.Where(t => !t.Matches("("));
        var starts = tokens.Prepend(new(SqlTokenKind.Symbol, ";")).Zip(tokens)
            .Where(pair => pair.First.Matches(";") && !pair.Second.Matches(";")).Select(pair => pair.Second);
        return starts.Any() && starts.All(t => QueryKeywords.Any(t.Matches)) && !HasObviousWrite(sql, dialect);
    }

    public static bool HasObviousWrite(string sql, SqlDialect dialect)
    {
        var kinds = new HashSet<string>(StringComparer.Ordinal);
        CollectStatementKinds(sql, dialect, kinds);
        return kinds.Count > 0 || SqlTokenizer.Tokenize(sql, dialect).Items.Any(t => t.Kind == SqlTokenKind.Word && WriteKeywords.Contains(t.Text));
    }

    /// <summary>Adds the kinds of statement found in a SQL text to a set.</summary>
    public static void CollectStatementKinds(string sql, SqlDialect dialect, HashSet<string> kinds)
    {
        var tokens = SqlTokenizer.Tokenize(sql, dialect);
        if (tokens.Items.Any(t => t.Kind == SqlTokenKind.ClientCommand && !IsHarmlessClientCommand(t.Text, dialect)))
            kinds.Add(ClientEscape);
        var words = new List<string>();
        CollectKeywordTokens(tokens, dialect, depth: 0, words, kinds);
        ClassifyKeywordTokens(words, dialect, kinds);
        if (tokens.IsAmbiguous && !IsSingleClientCommand(sql, dialect))
            ClassifyKeywordTokens(SplitIgnoringQuotes(sql), dialect, kinds);
    }

    /// <summary>psql runs an argument that starts with a backslash as one meta-command, and never as SQL.</summary>
    private static bool IsSingleClientCommand(string sql, SqlDialect dialect) =>
        dialect.Has(SqlTokenRules.MetaCommands) && sql.StartsWith('\\') && !sql.StartsWith("\\copy", StringComparison.OrdinalIgnoreCase);

    private static bool IsHarmlessClientCommand(string line, SqlDialect dialect)
    {
        var name = new string([.. line.TakeWhile(c => !char.IsWhiteSpace(c))]);
        return (HarmlessClientCommands.Contains(name) || name.StartsWith('d')
                || (dialect.Has(SqlTokenRules.MetaCommands) && SqlMetaCommandValidator.IsReadOnly("\\" + line, dialect)))
            && !line.Contains("program", StringComparison.OrdinalIgnoreCase) && !line.AsSpan().ContainsAny('`', '|');
    }

    /// <summary>Collects the words, semicolons and opening parentheses of a text, including those in function bodies and dynamic SQL.</summary>
    private static void CollectKeywordTokens(SqlTokenizeResult tokens, SqlDialect dialect, int depth, List<string> words, HashSet<string> kinds)
    {
        var areStringsCode = depth > 0;
        var previous = new SqlToken(SqlTokenKind.Symbol, ";");
        foreach (var token in tokens.Items)
        {
            if (depth == 0 && previous.Matches(";"))
                areStringsCode = token.Matches("do")
                    || (dialect.Has(SqlGrammarRules.DynamicSql) && (token.Matches("prepare") || token.Matches("execute")));
            var isCode = token.Kind == SqlTokenKind.DollarString
                || (token.IsString && (areStringsCode || (dialect.Has(SqlGrammarRules.QuotedBodies) && previous.Matches("as"))));
            if (token.Kind == SqlTokenKind.Word || token.Matches(";") || token.Matches("("))
                words.Add(token.Text);
            else if (token.Kind == SqlTokenKind.ClientCommand && depth > 0)
                words.AddRange(SplitIgnoringQuotes(token.Text));
            else if (isCode && depth >= MaxDepth)
                kinds.Add(ClientEscape); // The code is nested too deeply to analyze, so deny it like a client escape.
            else if (isCode)
                CollectKeywordTokens(SqlTokenizer.Tokenize(token.Text, dialect), dialect, depth + 1, words, kinds);
            previous = token;
        }
    }

    private static List<string> SplitIgnoringQuotes(string sql) => [.. WordRegex().Matches(sql).Select(match => match.Value.ToLowerInvariant())];

    private static void ClassifyKeywordTokens(List<string> words, SqlDialect dialect, HashSet<string> kinds)
    {
        // Iterate backward so that a single pass knows whether SET and WHERE follow in the statement.
        var (hasSet, hasWhere) = (false, false);
        for (var i = words.Count - 1; i >= 0; i--)
        {
            var (previous, next) = (i > 0 ? words[i - 1] : ";", i + 1 < words.Count ? words[i + 1] : ";");
            var isDatabase = next == "database" || (next == "schema" && dialect.Has(SqlGrammarRules.SchemasAreDatabases));
            var kind = words[i] switch
            {
                "drop" => isDatabase ? DropDatabase : Drop,
                "replace" when previous == "or" && isDatabase => DropDatabase,
                "truncate" when next != "(" || !dialect.Has(SqlGrammarRules.TruncateFunction) => Truncate,
                "delete" when next == "from" || previous == ";" => Delete,
                "update" when hasSet && !hasWhere && previous is not ("for" or "key" or "do") => UpdateAll,
                "program" when previous is "to" or "from" => Program,
                _ => null,
            };
            if (kind is not null)
                kinds.Add(kind);
            (hasSet, hasWhere) = words[i] == ";" ? (false, false) : (hasSet || words[i] == "set", hasWhere || words[i] == "where");
        }
    }

    [GeneratedRegex("[A-Za-z_][A-Za-z0-9_]*|[;(]", RegexOptions.NonBacktracking)]
    private static partial Regex WordRegex();
}
