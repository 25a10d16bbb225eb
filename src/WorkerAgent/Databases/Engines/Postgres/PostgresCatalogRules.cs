using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Checks;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>The server filters only <c>information_schema</c>, so its own catalog tells whether anything is hidden.</summary>
internal sealed class PostgresCatalogRules : ICatalogRules
{
    private const string AnyName = "*";

    private const string Schemas = """
        SELECT 1 FROM pg_catalog.pg_namespace n LEFT JOIN pg_catalog.pg_class c ON relnamespace = n.oid
        WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
            AND $1::text IN ('*', nspname::text, CASE WHEN nspname = current_schema() THEN '' END) AND $2::text IN ('*', relname::text)
        """;

    private const string HiddenConstraints = "relkind IN ('r', 'p') AND NOT has_table_privilege(c.oid, 'INSERT, UPDATE, DELETE, REFERENCES, TRIGGER')";

    public bool IsFiltered(CatalogRead read) => read.ListViews().Any(view => FindHiddenCondition(view) is not null);

    public async Task<string?> FindOmissionAsync(CatalogRead read, SqlSession session, PlannedDatabase database, CancellationToken cancellationToken)
    {
        foreach (var view in read.ListViews().Distinct(StringComparer.Ordinal))
        {
            if (FindHiddenCondition(view) is not { } condition)
                continue;
            var query = new SqlStatement($"{Schemas} AND {condition} LIMIT 1", [read.Schema ?? AnyName, read.Table ?? AnyName]);
            if (await session.QueryAsync(query, cancellationToken) is [])
                continue;

            var problem = $"cannot see all rows of information_schema.{view}. Query pg_catalog, which hides nothing";
            return condition == HiddenConstraints
                ? problem
                : $"{problem}, or grant the rights from: {DatabaseGrantWriter.FormatCommand(database.Name, DatabaseOperation.Dumps)}";
        }

        return null;
    }

    /// <summary>Returns the condition for an object that the view omits, or null if the view is not checked.</summary>
    private static string? FindHiddenCondition(string view) => view switch
    {
        "schemata" => "NOT has_schema_privilege(n.oid, 'USAGE, CREATE')",
        "tables" => "relkind IN ('r', 'p', 'v', 'f') AND NOT has_any_column_privilege(c.oid, 'SELECT, INSERT, UPDATE')",
        "views" => "relkind = 'v' AND NOT has_any_column_privilege(c.oid, 'SELECT, INSERT, UPDATE')",
        "columns" or "key_column_usage" => "relkind IN ('r', 'p', 'v', 'f') AND NOT has_table_privilege(c.oid, 'SELECT, INSERT, UPDATE')",
        "sequences" => "relkind = 'S' AND NOT has_table_privilege(c.oid, 'SELECT, UPDATE')",
        "table_constraints" or "referential_constraints" or "constraint_column_usage" or "triggers" => HiddenConstraints,
        _ => null,
    };
}
