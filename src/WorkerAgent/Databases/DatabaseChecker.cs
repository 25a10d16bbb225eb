using Cavra.Actors.Databases;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;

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
                    OR has_table_privilege(c.oid, 'DELETE, TRUNCATE')), 0) || ' tables'),
            concat(array_to_string((array_agg(c.oid::regclass ORDER BY c.relname) FILTER (WHERE row_security_active(c.oid)))[1:5], ', '))
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p', 'v', 'f') AND n.nspname NOT IN ('pg_catalog', 'information_schema')
        """;

    private const string MySqlSql = "SELECT version(), count(*) FROM information_schema.tables WHERE table_schema = database()";

    private static readonly string[] MySqlWritePrivileges = ["ALL", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "SUPER", "FILE"];

    internal static async Task<StepExecutionResult> CheckAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var database = context.Database;
        var (version, tables, writes, readWarnings) = await InspectAsync(context.Connections, database, cancellationToken);
        var user = context.Connections.User;
        await context.Invocation.WriteOutputAsync($"Server: {version} at {database.Endpoint}\nRead user: {user} can read {tables} tables\n");
        List<string> lines = [];
        if (database.Writer is { } writer)
        {
            await using var connections = new DatabaseConnectionFactory(context.Invocation.Step, writer, context.Route);
            var (_, _, granted, writeWarnings) = await InspectAsync(connections, database, cancellationToken);
            lines.Add(granted.Length > 0 ? $"Write user: {connections.User} can write ({granted})" : $"Warning: {connections.User} cannot write.");
            lines.AddRange(writeWarnings);
        }
        else
            lines.Add("Write user: none, so steps can only read");
        lines.AddRange(readWarnings);
        if (writes.Length > 0)
            lines.Add($"Warning: the read user {user} can write ({writes}). For a safer user, see: cavra db grants {database.Name}");
        if (!context.Connections.VerifiesServer)
            lines.Add("Warning: the server's identity is not verified. Set --ca-file, or add sslmode=verify-full to the URL.");
        return await context.CompleteAsync(string.Join('\n', lines) + "\n");
    }

    private static async Task<UserFacts> InspectAsync(
        DatabaseConnectionFactory connections, PlannedDatabase database, CancellationToken cancellationToken)
    {
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        var facts = await session.QueryAsync(new(database.IsPostgres ? PostgresSql : MySqlSql, []), cancellationToken);
        if (database.IsPostgres)
            return new(facts[0], facts[1], facts[2], DescribeRowSecurity(connections.User, facts[3]));
        var grants = await session.QueryAsync(new("SHOW GRANTS", []), cancellationToken);
        // The rest of a grant can contain the password's hash.
        var privileges = grants.SelectMany(grant => grant.Split(" ON ")[0].Split(' ', ','));
        return new(facts[0], facts[1], string.Join(", ", MySqlWritePrivileges.Intersect(privileges, StringComparer.Ordinal)), []);
    }

    private static string[] DescribeRowSecurity(string user, string tables) =>
        tables.Length == 0 ? [] : [$"Warning: row-level security may hide rows from {user}, as in {tables}. Give the user a policy or BYPASSRLS."];

    private sealed record UserFacts(string Version, string Tables, string Writes, string[] Warnings);
}
