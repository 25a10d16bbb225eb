using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

internal sealed class PostgresRowRules : RowChangeRules
{
    public override bool OnlyOffersUndo => false;

    public override bool IsRowChange(StepCommand command, string url) => IsRowChange(command);

    public override string DescribeRefusal(StepCommand command, string url) =>
        "Automatic previews and rollbacks work only for INSERT, UPDATE, DELETE or MERGE, with a value for each parameter. "
        + "The step can also have queries that call only known functions, and settings such as lock_timeout.";

    public override bool ChangesOnlyRows(string sql) => SqlScript.SplitText(sql, PostgresEngine.Instance) is [_, ..] statements
        && statements.All(text => ReadOnlySqlParser.ChangesOnlyRows(text, SqlDialect.Postgres)
            || PostgresRowScript.IsSettingOrQuery(text) || PostgresStagingTable.IsCreatedBy(text));

    public override bool IsExtended(StepCommand command) =>
        SqlScript.Parse(command, PostgresEngine.Instance, out _).Any(statement => PostgresRowScript.IsSettingOrQuery(statement.Text));

    public override bool KeepsSchema(StepCommand command) => IsRowChange(command);

    public override bool IsSetting(string statement) => PostgresRowScript.FindSetting(statement) is not null;

    public override bool CanChangeMeaning(string statement) =>
        PostgresRowScript.FindSetting(statement) is { } name && !name.EndsWith("_timeout", StringComparison.Ordinal);

    private static bool IsRowChange(StepCommand command)
    {
        var statements = SqlScript.Parse(command, PostgresEngine.Instance, out _);
        // A preview creates the table before it runs anything else, so no earlier statement may use its name.
        var first = statements.FirstOrDefault(each => PostgresRowScript.FindSetting(each.Text) is null);
        if (statements.Any(each => each.Import is not null) && PostgresStagingTable.IsCreatedBy(first!.Text))
            statements = statements.Remove(first);
        return statements.Any(ChangesRows) && statements.All(each => ChangesRows(each) || PostgresRowScript.IsSettingOrQuery(each.Text));
    }

    private static bool ChangesRows(SqlStatement statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement.Text, SqlDialect.Postgres).Items;
        var writesAfterWith = tokens[0].Matches("with")
            && tokens.Zip(tokens.Skip(1)).Any(pair => pair.First.Text is "(" or ")" && IsWrite(pair.Second));
        if (!IsWrite(tokens[0]) && !writesAfterWith)
            return false;
        return tokens.Count(IsParameter) == statement.Values.Length;
    }

    private static bool IsWrite(SqlToken token) => token is { Kind: SqlTokenKind.Word, Text: "insert" or "update" or "delete" or "merge" };

    private static bool IsParameter(SqlToken token) => token.Kind == SqlTokenKind.Value && token.Text.StartsWith('$');
}
