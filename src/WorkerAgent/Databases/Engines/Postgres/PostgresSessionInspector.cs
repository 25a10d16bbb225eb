using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresSessionInspector(CatalogReader catalog) : SessionInspector(catalog)
{
    protected override string FindSql => """
        SELECT coalesce(usename::text, backend_type, 'unknown user'), coalesce(state, ''),
            coalesce(extract(epoch FROM now() - coalesce(xact_start, state_change, backend_start)), 0)::bigint,
            concat_ws(' ', usesysid, datid, coalesce(extract(epoch FROM backend_start)::text, application_name))
        FROM pg_catalog.pg_stat_activity WHERE pid = $1::int
        """;

    /// <summary>Runs <c>SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE ...</c> without its call.</summary>
    protected override async Task<List<string>?> TryListMatchesAsync(SqlStatement statement, SqlTerms terms, CancellationToken cancellationToken)
    {
        var words = terms.Words;
        var from = words.IndexOf("from");
        var call = words.Index().Where(entry => IsSignalFunction(entry.Item)).Select(entry => entry.Index).ToList();
        if (words[0] != "select" || call is not [var position] || position > from || words.Count(word => word == "select") > 1
            || words[(position + 1)..] is not ["(", var column, ")" or ",", ..] || column.Split('.')[^1] != "pid"
            || words[from..] is not [_, "pg_stat_activity" or "pg_catalog.pg_stat_activity", ..] || words.Any(word => word is "join" or "table"))
            return null;

        var query = $"SELECT {column} {terms.GetTextFrom(from)}";
        if (!SqlScript.IsProvenRead(query, PostgresEngine.Instance))
            return null;
        var rows = await Catalog.TryQueryAsync($"SELECT pid FROM ({query}\n) matches WHERE pid <> pg_backend_pid()", 1, statement.Values, cancellationToken);
        return rows?.ConvertAll(row => row[0]);
    }
}
