using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Dumps;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>PostgreSQL, through Npgsql.</summary>
internal sealed class PostgresDriver : DatabaseDriver
{
    private const string UserSql = """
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

    // The counters can include earlier transactions of a pooled connection.
    private const string CountSql = """
        SELECT pg_catalog.concat_ws(' ', n_tup_del, n_tup_upd, n_tup_ins, relname) FROM pg_catalog.pg_stat_xact_user_tables
        WHERE n_tup_del + n_tup_upd + n_tup_ins > 0 ORDER BY relname LIMIT 200
        """;

    internal override SqlEngine Engine => PostgresEngine.Instance;

    internal override IImpactRules Impact { get; } = new PostgresImpactRules();

    internal override DumpProgram Dumps { get; } = new PostgresDumpProgram();

    internal override ICatalogRules CatalogRules { get; } = new PostgresCatalogRules();

    internal override bool CanCountRows => true;

    internal override SqlSession CreateSession(SqlStepRequest call) => new PostgresSession(call);

    internal override DatabaseConnectionFactory CreateConnections(StepExecution step, DatabaseLogin login, DatabaseRoute route) =>
        new PostgresConnectionFactory(step, login, route);

    internal override StatementAdapter CreateStatementAdapter(DatabaseStepContext context, SqlSession session) =>
        new PostgresStatementAdapter(context, (PostgresSession)session);

    internal override ScriptAdapter CreateScriptAdapter(DatabaseStepContext context, SqlSession session, TimeProvider time) =>
        new PostgresScriptAdapter(context, (PostgresSession)session, time);

    internal override IStatementChecker CreateChecker(SqlSession session, PlannedDatabase database, ImmutableArray<SqlStatement> statements) =>
        new PostgresStatementChecker(session, statements, PostgresOwnership.CreateRoleSelector(database, statements));

    internal override async Task<DatabaseUserFacts> InspectUserAsync(SqlSession session, string user, CancellationToken cancellationToken)
    {
        var facts = await session.QueryAsync(new(UserSql, []), cancellationToken);
        return new(facts[0], facts[1], facts[2], DescribeRowSecurity(user, facts[3]));
    }

    internal override SqlError? DescribeError(Exception error) => error is PostgresException refusal ? PostgresErrors.Describe(refusal) : null;

    internal override SqlStatement BindSecrets(SqlStatement statement, SqlSecretValues secrets) =>
        statement with { Text = SqlSecretReferences.Replace(statement.Text, Engine, name => $" E'{Escape(secrets[name])}' ") };

    internal override IEnumerable<string> ListSecretForms(string value) => [Escape(value)];

    internal override Task<ImmutableArray<SqlStatement>> PrepareRowChangeAsync(DatabaseStepContext context, CancellationToken cancellationToken) =>
        PostgresStatementInspector.PrepareRowChangeAsync(context, cancellationToken);

    internal override string AdviseOnRowPrivileges(string user) => $"For a preview or undo, {user} must also read the tables that triggers change.";

    internal override async Task<List<TableCount>> CountChangedRowsAsync(SqlSession session, CancellationToken cancellationToken) =>
        (await session.QueryAsync(new(CountSql, []), cancellationToken)).ConvertAll(ParseCount);

    private static TableCount ParseCount(string line)
    {
        var fields = line.Split(' ', 4);
        return new(fields[3], [.. fields[..3].Select(count => long.Parse(count, CultureInfo.InvariantCulture))]);
    }

    private static string[] DescribeRowSecurity(string user, string tables) =>
        tables.Length == 0 ? [] : [$"Warning: row-level security may hide rows from {user}, as in {tables}. Give the user a policy or BYPASSRLS."];

    /// <summary>The result has only letters, digits and escapes, so that no setting or encoding can end the string early.</summary>
    private static string Escape(string value) => string.Concat(value.EnumerateRunes().Select(
        rune => rune.IsAscii && Rune.IsLetterOrDigit(rune) ? rune.ToString() : FormattableString.Invariant($@"\U{rune.Value:X8}")));
}
