using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Switches to the owner role, runs statements that refuse a transaction on their own, and resolves a lost commit.</summary>
internal sealed class PostgresScriptAdapter(DatabaseStepContext context, PostgresSession session, TimeProvider time) : ScriptAdapter
{
    // A procedure in another language can commit through its own interface.
    private const string CommittingProcedureSql = """
        SELECT 1 FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang, pg_catalog.parse_ident($1) parts
        WHERE proname = parts[cardinality(parts)] AND prokind = 'p' AND lanname <> 'sql'
            AND (lanname <> 'plpgsql' OR prosrc ~* '\m(commit|rollback|call|do)\M')
        """;

    private readonly ImmutableArray<SqlStatement> _statements = context.Statements;
    private readonly Func<SqlStatement, string?> _selectRole = PostgresOwnership.CreateRoleSelector(context.Database, context.Statements);
    private PendingCommit? _commit;
    private string? _role;

    internal override bool HasWritten => _commit is not null;

    internal override async Task PrepareAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        await SwitchRoleAsync("LOCAL", _selectRole(statement), cancellationToken);
        IsBatched = await CommitsBatchesAsync(statement, cancellationToken);
    }

    internal override async Task<string> RunAsync(int index, Func<Task<string>> send, CancellationToken cancellationToken)
    {
        try
        {
            if (!IsBatched)
                return await send();
            await NoticeReporter.FollowAsync(context, RunStandaloneAsync(_statements[..index], _statements[index], cancellationToken), time);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.ActiveSqlTransaction && CanRunStandalone(_statements[index]))
        {
            await RunStandaloneAsync(_statements[..index], _statements[index], cancellationToken);
        }

        return "done";
    }

    internal override Task EndStatementsAsync(CancellationToken cancellationToken) => SwitchRoleAsync("LOCAL", null, cancellationToken);

    internal override async Task PrepareCommitAsync(CancellationToken cancellationToken)
    {
        await context.WarnAsync(await PostgresStatementInspector.CheckRowSecurityAsync(session, cancellationToken));
        _commit = await PendingCommit.FindAsync(session, cancellationToken);
    }

    internal override async Task<bool?> ResolveCommitAsync() => _commit is null ? null : await _commit.ResolveAsync(context.Connections, time);

    private bool CanRunStandalone(SqlStatement statement) => !IsStandalone && context.Database.MaxRows is null
        && SqlScript.HasOneAction(_statements, session.Engine) && !SqlScript.IsSetting(statement, session.Engine);

    private async Task SwitchRoleAsync(string scope, string? role, CancellationToken cancellationToken)
    {
        if (role != _role)
            await session.ExecuteAsync(PostgresOwnership.FormatSwitch(scope, role), cancellationToken);
        _role = role;
    }

    /// <summary>A procedure that cannot commit stays in the step's transaction, where a failure certainly changes nothing.</summary>
    private async Task<bool> CommitsBatchesAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        if (!context.Database.CanCommitBatches || context.Invocation.Step.IsRollback)
            return false;

        var terms = new SqlTerms(statement.Text, PostgresEngine.Instance);
        return terms.Words is ["do", ..]
            || (terms.Words is ["call", _, "(", ..] && await session.QueryAsync(new(CommittingProcedureSql, [terms.Sources[1]]), cancellationToken) is [_, ..]);
    }

    /// <summary>Runs a statement that commits on its own, such as VACUUM, CREATE INDEX CONCURRENTLY or a block with COMMIT.</summary>
    private async Task RunStandaloneAsync(ImmutableArray<SqlStatement> settings, SqlStatement statement, CancellationToken cancellationToken)
    {
        await session.ExecuteAsync("ROLLBACK; BEGIN", cancellationToken);
        _role = null;
        // A concurrent statement waits for every older transaction, and does not block reads or writes meanwhile.
        var lockTimeout = session.IsConcurrentStatement ? context.Invocation.Step.Timeout : SqlStatementRunner.LockTimeout;
        await PostgresTimeouts.SetAsync(session, "SESSION", lockTimeout, context.Invocation.Step.Timeout, cancellationToken);
        foreach (var setting in settings)
            await session.QueryAsync(setting, cancellationToken);
        await SwitchRoleAsync("SESSION", _selectRole(statement), cancellationToken);
        var typed = await PostgresStatementInspector.ApplyTypesAsync(session, statement, cancellationToken);
        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        IsStandalone = true;
        await session.ExecuteOutsideTransactionAsync(typed, cancellationToken);
    }
}
