using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Repeats a prompt's <c>SET</c> and <c>USE</c> statements before its later SQL, because each run has a new connection.</summary>
internal sealed class SqlSessionSettings(SqlEngine engine)
{
    private const int MaxSettings = 20;

    private readonly OrderedDictionary<string, string> _statements = new(StringComparer.Ordinal);
    private int _assignmentCount;

    internal ImmutableArray<string> Statements => [.. _statements.Values];

    internal void Remove(string statement) => _statements.Remove(_statements.First(entry => entry.Value == statement).Key);

    /// <summary>Returns false, and remembers nothing, unless the text has only settings. <c>RESET</c> forgets them.</summary>
    internal bool TryAdd(string text)
    {
        var statements = SqlScript.SplitText(text, engine);
        if (statements.IsEmpty || statements.Any(statement => FindName(statement) is null))
            return false;
        foreach (var statement in statements)
        {
            var name = FindName(statement)!;
            var isReset = new SqlTerms(statement, engine).Words[0] == "reset";
            _statements.Remove(name);
            if (isReset && name == "all")
                _statements.Clear();
            if (isReset)
                continue;
            if (_statements.Count == MaxSettings)
                throw new CliFailureException($"a prompt keeps at most {MaxSettings} settings. To forget them, enter RESET ALL;", ExitCodes.Usage);
            _statements.Add(name, statement);
        }

        return true;
    }

    /// <summary>Returns the text after the settings. Invalid text is unchanged, so that the server explains its problem.</summary>
    internal string Apply(string text)
    {
        if (_statements.Count == 0)
            return text;
        var statements = SqlScript.Parse(new() { Argv = [SqlBackslashTranslator.Translate(text, engine)] }, engine, out _);
        var texts = _statements.Values.Concat(statements.Select(statement => statement.Text));
        return statements.IsEmpty ? text : SqlScript.JoinStatements(texts, engine);
    }

    private string? FindName(string statement)
    {
        var words = new SqlTerms(statement, engine).Words;
        if (words is ["reset", var reset] && engine.Prompt.CanReset(reset))
            return reset;
        // This excludes SET GLOBAL, and expressions that could have another value each time.
        if (SqlStatementAnalyzer.Classify(statement, engine).Any(kind => kind != SqlStatementKind.NoEffect) || words.Contains("("))
            return null;
        if (words is ["set", "statement" or "transaction" or "constraints", ..])
            return null;
        return engine.Prompt.FindSettingKey(words, (_assignmentCount++).ToString(CultureInfo.InvariantCulture));
    }
}
