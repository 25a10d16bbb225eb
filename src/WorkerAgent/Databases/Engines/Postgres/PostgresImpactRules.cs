using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresImpactRules : IImpactRules
{
    public bool LocksBriefly => false;

    public SettingInspector Settings { get; } = new PostgresSettingInspector();

    public IEnumerable<string> ListOwnerWarnings(string database, string writer, List<SqlStatement> statements)
    {
        var words = statements.ConvertAll(statement => SqlStatementAnalyzer.ListWords(statement.Text, PostgresEngine.Instance));
        if (statements.Exists(PostgresOwnership.SwitchesRole))
            yield break;

        var advice = $"An admin can name another role: cavra db edit {database} --owner-role ROLE";
        var choosesOwner = words.Exists(each => each is ["alter", .., "owner", "to", _]);
        if (!choosesOwner && statements.Exists(statement => PostgresOwnership.CreatesObject(statement.Text)))
            yield return $"Warning: new objects will be owned by the write user ({writer}), so other roles need a grant to use them. {advice}";
        if (words.Exists(each => each is ["alter", "default", "privileges", not "for", ..]))
            yield return $"Warning: the default privileges will apply only to objects that the write user ({writer}) creates. {advice}";
    }

    public SchemaStatement? ParseSchemaChange(SqlTerms terms) => terms.Words is ["drop", "view", ..]
        ? new(SqlClause.FromTerms(terms), [.. terms.ListNames(2, SchemaStatement.Modifiers)], [])
        : SchemaStatement.Parse(terms, SqlClause.FromTerms(terms));

    /// <summary>The server keeps each lock until the step commits.</summary>
    public List<SchemaCost> CombineCosts(List<SchemaCost> costs) => [costs.Aggregate((sum, next) => sum.Add(next))];

    public CatalogReader CreateCatalog(SqlSession session) => new PostgresCatalogReader(session);

    public ISchemaCostEstimator CreateEstimator(CatalogReader catalog, CatalogReader monitor) => new PostgresCostEstimator(catalog);

    public SessionInspector CreateSessionInspector(CatalogReader catalog) => new PostgresSessionInspector(catalog);
}
