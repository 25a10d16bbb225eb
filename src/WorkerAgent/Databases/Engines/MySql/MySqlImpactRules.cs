using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlImpactRules : IImpactRules
{
    public bool LocksBriefly => true;

    public SettingInspector Settings { get; } = new MySqlSettingInspector();

    public IEnumerable<string> ListOwnerWarnings(string database, string writer, List<SqlStatement> statements)
    {
        if (statements.Exists(statement => NeedsDefiner(SqlStatementAnalyzer.ListWords(statement.Text, MySqlEngine.Instance))))
            yield return $"Warning: new views, triggers, events and functions will run with the rights of the write user ({writer}), their definer.";
    }

    public SchemaStatement? ParseSchemaChange(SqlTerms terms)
    {
        var text = SqlClause.FromTerms(terms);
        if (text.Words is ["drop", "index", ..] && terms.Words.IndexOf("on") is > 0 and var on)
            return new(text, [.. terms.ListNames(on + 1).Take(1)], []);
        if (text.Words is ["alter", "online" or "ignore", ..])
            text = new(["alter", .. text.Words[2..]], ["alter", .. text.Sources[2..]]);
        return SchemaStatement.Parse(terms, text);
    }

    /// <summary>The server commits after each statement.</summary>
    public List<SchemaCost> CombineCosts(List<SchemaCost> costs) => costs;

    public CatalogReader CreateCatalog(SqlSession session) => new MySqlCatalogReader(session);

    public ISchemaCostEstimator CreateEstimator(CatalogReader catalog, CatalogReader monitor) => new MySqlCostEstimator(catalog, monitor);

    public SessionInspector CreateSessionInspector(CatalogReader catalog) => new MySqlSessionInspector(catalog);

    private static bool NeedsDefiner(string[] words) => words is ["create", .. var rest] && !rest.Any(word => word is "definer" or "invoker")
        && Array.Find(rest, word => word is not ("or" or "replace")) is "view" or "trigger" or "event" or "function";
}
