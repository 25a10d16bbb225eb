using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

internal sealed class MySqlRowRules : RowChangeRules
{
    public override bool IsRowChange(StepCommand command, string url) => FindObstacle(command, url) is null;

    public override string DescribeRefusal(StepCommand command, string url) =>
        $"The SQL has no automatic preview or rollback: {FindObstacle(command, url)}.";

    public override string? ExplainMissingUndo(StepCommand command, PlannedDatabase database)
    {
        if (!ListStatements(command).Exists(MayBeChange))
            return null;
        if (FindObstacle(command, database.Url) is { } obstacle)
            return obstacle;
        return database.AllowPreviews ? null : $"an admin has not allowed previews (`cavra db edit {database.Name} --allow-previews`)";
    }

    public override bool ChangesOnlyRows(string sql) =>
        MySqlRowScript.Parse(SqlScript.SplitText(sql, MySqlEngine.Instance), schema: null, out _) is not null;

    public override bool IsExtended(StepCommand command) =>
        ListStatements(command).Exists(text => !MayBeChange(text) || !SqlTokenizer.Tokenize(text, SqlDialect.MySql).IsStrict);

    public override bool MayBeChange(string statement) =>
        SqlStatementAnalyzer.ListWords(statement, MySqlEngine.Instance) is ["insert" or "replace" or "update" or "delete", ..];

    public override bool IsSetting(string statement) => MySqlPartReader.Read(statement) is { Kind: MySqlPartKind.Setting or MySqlPartKind.Schema };

    public override bool CanChangeMeaning(string statement) => MySqlPartReader.Read(statement) is { Kind: MySqlPartKind.Setting };

    /// <summary>Returns why the command has no preview in the database at a URL, or null.</summary>
    private static string? FindObstacle(StepCommand command, string url)
    {
        MySqlRowScript.Parse(ListStatements(command), Uri.UnescapeDataString(new Uri(url).AbsolutePath.TrimStart('/')), out var obstacle);
        return obstacle;
    }

    private static List<string> ListStatements(StepCommand command) =>
        [.. SqlScript.Parse(command, MySqlEngine.Instance, out _).Select(statement => statement.Text)];
}
