using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Engines;

/// <summary>The worker's half of <see cref="PlainEngine"/>. A PostgreSQL server plays its server.</summary>
internal sealed class PlainDriver : DatabaseDriver
{
    internal override SqlEngine Engine => PlainEngine.Instance;

    internal override SqlSession CreateSession(SqlStepRequest call) => throw new NotSupportedException("only the worker's own program has connectors");

    internal override DatabaseConnectionFactory CreateConnections(StepExecution step, DatabaseLogin login, DatabaseRoute route) =>
        new Connections(step, login, route);

    internal override StatementAdapter CreateStatementAdapter(DatabaseStepContext context, SqlSession session) => new Adapter(session);

    internal override IStatementChecker CreateChecker(SqlSession session, PlannedDatabase database, ImmutableArray<SqlStatement> statements) =>
        new Checker(session);

    internal override async Task<DatabaseUserFacts> InspectUserAsync(SqlSession session, string user, CancellationToken cancellationToken)
    {
        var tables = await session.QueryAsync(new("SELECT count(*) FROM information_schema.tables", []), cancellationToken);
        return new(Engine.Title, tables[0], "", []);
    }

    internal override SqlError? DescribeError(Exception error) => null;

    private sealed class Connections(StepExecution step, DatabaseLogin login, DatabaseRoute route) : DatabaseConnectionFactory(step, login, route)
    {
        internal override async Task<SqlSession> OpenSessionAsync(Action<string> writeNotice, CancellationToken cancellationToken)
        {
            var session = new Session(new($"Host={Route.Host};Port={Request.Port};Username={User};Password={Password};Database=postgres;Pooling=false"));
            await OpenAsync(session, () => session.OpenAsync(null, cancellationToken));
            return session;
        }
    }

    private sealed class Session(NpgsqlConnection connection) : SqlSession(connection, PlainEngine.Instance)
    {
        internal override Task BeginTransactionAsync(CancellationToken cancellationToken) => ExecuteAsync("BEGIN", cancellationToken);

        internal override Task CommitAsync(CancellationToken cancellationToken) => ExecuteAsync("COMMIT", cancellationToken);

        internal override DbCommand CreateCommand(SqlStatement statement)
        {
            var command = new NpgsqlCommand(statement.Text, (NpgsqlConnection)Connection);
            command.Parameters.AddRange(statement.Values.Select(value => new NpgsqlParameter { Value = value }).ToArray());
            return command;
        }

        internal override bool IsServerError(Exception error) => error is DbException { SqlState: not null };

        internal override bool IsTimeout(Exception error) => false;

        internal override ColumnKind GetColumnKind(DbDataReader reader, int column) => ColumnKind.Text;

        internal override string FormatValue(DbDataReader reader, int column, ColumnKind kind) => $"{reader.GetValue(column)}";

        protected override async Task<SqlRollbackResult> VerifyRollbackAsync(DbException? serverError, CancellationToken cancellationToken)
        {
            await ExecuteAsync("ROLLBACK", cancellationToken);
            return new(IsComplete: true);
        }

        protected override Task ConfigureSessionAsync(TimeSpan? statementTimeout, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Adapter(SqlSession session) : StatementAdapter
    {
        internal override Task LimitTransactionAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        internal override Task StartReadAsync(CancellationToken cancellationToken) => session.ExecuteAsync("SET TRANSACTION READ ONLY", cancellationToken);
    }

    private sealed class Checker(SqlSession session) : IStatementChecker
    {
        public Task BeginAsync(CancellationToken cancellationToken) => session.ExecuteAsync("BEGIN READ ONLY", cancellationToken);

        public async Task<SqlProblem?> FindProblemAsync(SqlStatement statement, CheckScope scope, CancellationToken cancellationToken)
        {
            await session.ExecuteAsync($"PREPARE checked AS {statement.Text}", cancellationToken);
            await session.ExecuteAsync("DEALLOCATE checked", cancellationToken);
            return null;
        }
    }
}
