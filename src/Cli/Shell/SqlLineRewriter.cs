using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Does the work of a database's own client: it fills in psql's variables, and settles a transaction's savepoints and mode.</summary>
internal sealed class SqlLineRewriter(SqlEngine engine)
{
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);

    internal bool StopsOnError => IsOn("ON_ERROR_STOP");

    /// <summary>Whether an error leaves the other statements of its transaction in effect.</summary>
    internal bool SurvivesErrors => !engine.Prompt.ErrorsAbortTransaction || IsOn("ON_ERROR_ROLLBACK");

    /// <summary>Returns false unless the text sets a variable of the client, or autocommit.</summary>
    internal bool TrySet(string text)
    {
        if (SettingRegex.Match(text) is not { Success: true } setting)
            return false;
        var name = setting.Groups["name"];
        _variables[name.Success ? name.Value : "AUTOCOMMIT"] = setting.Groups["value"].Value;
        return true;
    }

    /// <summary>Without autocommit, a change begins a transaction.</summary>
    internal string AddImplicitBegin(string text)
    {
        if (!_variables.ContainsKey("AUTOCOMMIT") || IsOn("AUTOCOMMIT") || text is ['\\', ..])
            return text;
        var first = SqlStatementAnalyzer.Classify(text, engine).SkipWhile(kind => kind == SqlStatementKind.NoEffect).Take(1).ToList();
        return first is [SqlStatementKind.Transactional or SqlStatementKind.Compound] ? "BEGIN; " + text : text;
    }

    internal string FillVariables(string text) => !engine.Prompt.HasClientVariables ? text : VariableRegex.Replace(text, match =>
    {
        if (!_variables.TryGetValue(match.Groups["name"].Value, out var value))
            return match.Value;
        var quote = match.Groups["quote"].Value;
        return quote.Length == 0 ? value : quote + value.Replace(quote, quote + quote, StringComparison.Ordinal) + quote;
    });

    /// <summary>Removes the row changes that a <c>ROLLBACK TO</c> discards. The server refuses a text that this cannot settle.</summary>
    internal string SettleTransaction(string text)
    {
        var statements = SqlScript.SplitText(text, engine);
        var kept = new List<string>();
        foreach (var statement in statements)
        {
            var words = SqlStatementAnalyzer.ListWords(statement, engine);
            if (engine.Prompt.SplitBegin(words) is { } parts)
                kept.AddRange(parts);
            else if (words is not ["rollback", "to", .., [_, ..] name] || !TryRollBack(kept, name))
                kept.Add(statement);
        }
        return kept.SequenceEqual(statements, StringComparer.Ordinal) ? text : SqlScript.JoinStatements(kept, engine);
    }

    private static BoundedRegex SettingRegex => field ??= new(
        @"\A(\\set +(?<name>\w+) +('(?<value>[^'\\]*)'|(?<value>[\w.@/+-]+))|(?i:set +(session +|@@(session\.)?)?autocommit) *= *(?<value>\w+) *;)\z",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant);

    private static BoundedRegex VariableRegex => field ??= new(
        """::|:(?<quote>['"]?)(?<name>\w+)\k<quote>|\b[Ee]'(\\.|[^'\\])*'|'[^']*'|"[^"]*"|(?<tag>\$\w*\$).*?\k<tag>|--[^\n]*|/\*.*?\*/""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline, limitMs: 5000);

    private bool IsOn(string name) => _variables.GetValueOrDefault(name)?.ToUpperInvariant() is "1" or "ON" or "TRUE" or "INTERACTIVE";

    private bool TryRollBack(List<string> statements, string name)
    {
        var start = statements.FindLastIndex(other => SqlStatementAnalyzer.ListWords(other, engine) is ["savepoint", var own] && own == name) + 1;
        if (start == 0 || !statements.Skip(start).All(IsDiscardable))
            return false;
        statements.RemoveRange(start, statements.Count - start);
        return true;
    }

    private bool IsDiscardable(string statement) =>
        SqlStatementAnalyzer.ListWords(statement, engine) is ["insert" or "update" or "delete" or "select" or "savepoint", ..] words
        && !words.Any(word => word is ['@', ..] or "setval");
}
