using Cavra.Actors.Databases;
using Cavra.Actors.WorkerAgent.Connectors.Sql;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Logs in as each of a database's users, and reports privileges that they should not have. It reads only the catalog.</summary>
internal static class DatabaseChecker
{
    private const string PostgresSql = """
        SELECT 'PostgreSQL ' || split_part(current_setting('server_version'), ' ', 1),
            count(*) FILTER (WHERE has_any_column_privilege(c.oid, 'SELECT')),
            concat_ws(', ',
                CASE WHEN current_setting('is_superuser') = 'on' THEN 'superuser' END,
                CASE WHEN has_database_privilege(current_database(), 'CREATE')
                    OR EXISTS (SELECT FROM pg_namespace WHERE has_schema_privilege(oid, 'CREATE')) THEN 'CREATE' END,
                nullif(count(*) FILTER (WHERE has_any_column_privilege(c.oid, 'INSERT, UPDATE')
                    OR has_table_privilege(c.oid, 'DELETE, TRUNCATE')), 0) || ' tables')
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p', 'v', 'f') AND n.nspname NOT IN ('pg_catalog', 'information_schema')
        """;

    private const string MySqlSql = "SELECT version(), count(*) FROM information_schema.tables WHERE table_schema = database()";

    private static readonly string[] MySqlWritePrivileges = ["ALL", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "SUPER", "FILE"];

    internal static async Task<StepExecutionResult> CheckAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var database = context.Database;
        var (version, tables, writes) = await InspectAsync(context.Connections, database, cancellationToken);
        var user = context.Connections.User;
        await context.Invocation.WriteOutputAsync($"Server: {version} at {database.Endpoint}\nRead user: {user} can read {tables} tables\n");
        List<string> lines = [];
        if (database.Writer is { } writer)
        {
            await using var connections = new DatabaseConnectionFactory(context.Invocation.Step, writer, context.Route);
            var (_, _, granted) = await InspectAsync(connections, database, cancellationToken);
            lines.Add(granted.Length > 0 ? $"Write user: {connections.User} can write ({granted})" : $"Warning: {connections.User} cannot write.");
        }
        else
            lines.Add("Write user: none, so steps can only read");
        if (writes.Length > 0)
            lines.Add($"Warning: the read user {user} can write ({writes}). For a safer user, see: cavra db grants {database.Name}");
        if (!context.Connections.VerifiesServer)
            lines.Add("Warning: the server's identity is not verified. Set --ca-file, or add sslmode=verify-full to the URL.");
        return await context.CompleteAsync(string.Join('\n', lines) + "\n");
    }

    private static async Task<(string Version, string Tables, string Writes)> InspectAsync(
        DatabaseConnectionFactory connections, PlannedDatabase database, CancellationToken cancellationToken)
    {
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        var facts = await QueryAsync(session, database.IsPostgres ? PostgresSql : MySqlSql, cancellationToken);
        if (database.IsPostgres)
            return (facts[0], facts[1], facts[2]);
        // The rest of a grant can contain the password's hash.
        var grants = (await QueryAsync(session, "SHOW GRANTS", cancellationToken)).SelectMany(grant => grant.Split(" ON ")[0].Split(' ', ','));
        return (facts[0], facts[1], string.Join(", ", MySqlWritePrivileges.Intersect(grants, StringComparer.Ordinal)));
    }

    private static async Task<List<string>> QueryAsync(SqlSession session, string sql, CancellationToken cancellationToken)
    {
        await using var command = session.CreateCommand(new(sql, []), null);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var values = new List<string>();
        while (await reader.ReadAsync(cancellationToken))
            values.AddRange(Enumerable.Range(0, reader.FieldCount).Select(column => session.FormatValue(reader, column, ColumnKind.Text)));
        return values;
    }
}
