using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Dumps;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>MySQL and MariaDB, through MySqlConnector.</summary>
internal sealed class MySqlDriver : DatabaseDriver
{
    private const string UserSql = "SELECT version(), count(*) FROM information_schema.tables WHERE table_schema = database()";

    private static readonly string[] WritePrivileges = ["ALL", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "SUPER", "FILE"];

    internal override SqlEngine Engine => MySqlEngine.Instance;

    internal override IImpactRules Impact { get; } = new MySqlImpactRules();

    internal override DumpProgram Dumps { get; } = new MySqlDumpProgram();

    internal override ICatalogRules CatalogRules { get; } = new MySqlCatalogRules();

    internal override SqlSession CreateSession(SqlStepRequest call) => new MySqlSession(call);

    internal override DatabaseConnectionFactory CreateConnections(StepExecution step, DatabaseLogin login, DatabaseRoute route) =>
        new MySqlConnectionFactory(step, login, route);

    internal override StatementAdapter CreateStatementAdapter(DatabaseStepContext context, SqlSession session) =>
        new MySqlStatementAdapter(context, session);

    internal override IStatementChecker CreateChecker(SqlSession session, PlannedDatabase database, ImmutableArray<SqlStatement> statements) =>
        new MySqlStatementChecker(session);

    internal override async Task<DatabaseUserFacts> InspectUserAsync(SqlSession session, string user, CancellationToken cancellationToken)
    {
        var facts = await session.QueryAsync(new(UserSql, []), cancellationToken);
        var grants = await session.QueryAsync(new("SHOW GRANTS", []), cancellationToken);
        // The rest of a grant can contain the password's hash.
        var privileges = grants.SelectMany(grant => grant.Split(" ON ")[0].Split(' ', ','));
        return new(facts[0], facts[1], string.Join(", ", WritePrivileges.Intersect(privileges, StringComparer.Ordinal)), []);
    }

    internal override SqlError? DescribeError(Exception error)
    {
        if (error is not MySqlException refusal)
            return null;
        var kind = Classify(refusal.Number);
        return new(kind, error.GetBaseException().Message)
        {
            Code = FormattableString.Invariant($"{refusal.Number} ({refusal.SqlState})"),
            HasNoValues = refusal.Number is 1052 or 1054 or 1064 or 1142 or 1143 or 1146,
            Obstacle = kind switch
            {
                SqlErrorKind.MissingPrivilege => new("the write user lacks a privilege to read the rows or to undo the change", DestroysData: false),
                SqlErrorKind.LockTimeout => UnsavedRowRunner.LockedRows,
                _ => null,
            },
        };
    }

    internal override SqlStatement BindSecrets(SqlStatement statement, SqlSecretValues secrets) => MySqlSecrets.Bind(statement, secrets);

    internal override IEnumerable<string> ListSecretForms(string value) => MySqlSecrets.ListForms(value);

    internal override async Task<ImmutableArray<SqlStatement>> PrepareRowChangeAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var statements = context.Statements;
        if (statements.FirstOrDefault(each => each.Import is not null) is not { } original)
            return statements;
        var importer = new MySqlImporter(ImportFile.ForStep(context.Invocation.Step, original.Import!));
        return statements.Replace(original, await importer.ToStatementAsync(cancellationToken) ?? original with { Import = null });
    }

    private static SqlErrorKind Classify(int number) => number switch
    {
        1969 or 3024 => SqlErrorKind.Timeout,
        1205 => SqlErrorKind.LockTimeout,
        1044 or 1095 or 1142 or 1143 or 1227 or 1370 => SqlErrorKind.MissingPrivilege,
        1050 or 1060 or 1061 => SqlErrorKind.DuplicateName,
        _ => SqlErrorKind.Other,
    };
}
