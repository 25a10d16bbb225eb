using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>Finds the tables that a statement names. Views, triggers, functions and cascades can reach others.</summary>
internal static class SqlTableFinder
{
    private static readonly FrozenSet<string> KnownStatements =
        SqlVocabulary.CreateSet("select with table values explain insert update delete merge replace truncate set use (");

    private static readonly FrozenSet<string> ListStarts =
        SqlVocabulary.CreateSet("from join straight_join update into table truncate using insert replace");

    // Only reserved words, because any other word could be a table's alias.
    private static readonly FrozenSet<string> ListEnds = SqlVocabulary.CreateSet("select where having limit union returning");

    private static readonly FrozenSet<string> Modifiers =
        SqlVocabulary.CreateSet("only lateral ignore low_priority high_priority delayed if not exists");

    /// <summary>Returns the names without their schemas, or null for a statement such as CALL. If in doubt, a name is included.</summary>
    public static List<string>? FindTables(string statement, SqlDialect dialect)
    {
        var result = SqlTokenizer.Tokenize(statement, dialect);
        var tokens = result.Items;
        if (!result.IsStrictForServer || tokens.Count == 0 || !KnownStatements.Contains(tokens[0].Text))
            return null;
        var tables = new List<string>();
        var outerLists = new Stack<bool>();
        var isInList = false;
        var expectsName = false;
        foreach (var (index, token) in tokens.Index())
        {
            var isKeyword = token.Kind == SqlTokenKind.Word && (index == 0 || !tokens[index - 1].Matches("."));
            var next = tokens.ElementAtOrDefault(index + 1);
            if (token.Matches("("))
            {
                outerLists.Push(isInList);
                isInList = expectsName;
            }
            else if (token.Matches(")"))
                (isInList, expectsName) = (outerLists.TryPop(out var outer) && outer, false);
            else if (isKeyword && ListStarts.Contains(token.Text) && !(token.Text is "insert" or "replace" or "truncate" && next.Matches("(")))
                isInList = expectsName = true;
            else if (isKeyword && (ListEnds.Contains(token.Text) || (token.Text is "set" && tokens.ElementAtOrDefault(index + 2).Matches("="))))
                isInList = expectsName = false;
            else if (token.Matches(","))
                expectsName = isInList;
            else if (expectsName && (token.IsName || token.IsString) && !next.Matches(".") && !(isKeyword && Modifiers.Contains(token.Text)))
            {
                tables.Add(token.Text.ToLowerInvariant());
                expectsName = false;
            }
        }

        return tables;
    }
}
