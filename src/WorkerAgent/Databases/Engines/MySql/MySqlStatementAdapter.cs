using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Imports;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlStatementAdapter(DatabaseStepContext context, SqlSession session) : StatementAdapter
{
    internal override OwnTimeouts Timeouts { get; } = new MySqlTimeouts(session, context.Results.AddMessage);

    /// <summary>The server does not explain a change in a read-only transaction.</summary>
    private string AccessMode =>
        field ??= SqlExplainScript.ExplainsChanges(context.Invocation.Step.Command, session.Engine) ? "READ WRITE" : "READ ONLY";

    internal override Task LimitTransactionAsync(CancellationToken cancellationToken)
    {
        var lockSeconds = SqlStatementRunner.ToSeconds(SqlStatementRunner.LockTimeout);
        var idleSeconds = SqlStatementRunner.ToSeconds(context.Invocation.Step.Timeout) + 1;
        var sql = $"SET SESSION innodb_lock_wait_timeout = {lockSeconds}, lock_wait_timeout = {lockSeconds}, wait_timeout = {idleSeconds}";
        return session.ExecuteAsync(sql, cancellationToken);
    }

    internal override Task<SqlStatement> CompleteAsync(SqlStatement statement, CancellationToken cancellationToken) =>
        MySqlSecrets.QuoteAsync(statement, context.Results.Secrets, session, cancellationToken);

    /// <summary>Otherwise the client library would write the values into the text.</summary>
    internal override Task PrepareAsync(DbCommand command, CancellationToken cancellationToken) =>
        command.Parameters.Count == 0 ? Task.CompletedTask : command.PrepareAsync(cancellationToken);

    internal override Task<long> ImportAsync(ImportFile file, CancellationToken cancellationToken) =>
        new MySqlImporter(file).ImportAsync(session, cancellationToken);

    internal override string? FindReadNote() => context.Statements.Any(ListsPrograms)
        ? $"Note: the server hides triggers, routines and events from {context.Connections.User} unless it has a privilege on them."
        : null;

    internal override Task StartReadAsync(CancellationToken cancellationToken) =>
        session.ExecuteAsync($"ROLLBACK; START TRANSACTION {AccessMode}", cancellationToken);

    /// <summary>MySQL shows these only to users who could also change or run them, and otherwise answers as if there were none.</summary>
    private static bool ListsPrograms(SqlStatement statement) => new SqlTerms(statement.Text, MySqlEngine.Instance).Words switch
    {
        ["show", "triggers" or "events" or "procedure" or "function", ..] => true,
        ["show", "create", "trigger" or "event" or "procedure" or "function", ..] => true,
        var words => words.Any(word => word.Replace("`", "", StringComparison.Ordinal)
            is "information_schema.triggers" or "information_schema.routines" or "information_schema.events"),
    };
}
