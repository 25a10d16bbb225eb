using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Dumps;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>Everything that the worker knows about one kind of database server. Its counterpart in planning is a <see cref="SqlEngine"/>.</summary>
internal abstract class DatabaseDriver
{
    internal abstract SqlEngine Engine { get; }

    /// <summary>Null if approvals do not describe changes to schemas, sessions and settings.</summary>
    internal virtual IImpactRules? Impact => null;

    /// <summary>Null unless the engine has <see cref="SqlEngine.Dumps"/>.</summary>
    internal virtual DumpProgram? Dumps => null;

    /// <summary>Null if the server hides nothing from lists of its objects.</summary>
    internal virtual ICatalogRules? CatalogRules => null;

    /// <summary>Whether a change can be run and rolled back only to count its rows.</summary>
    internal virtual bool CanCountRows => false;

    /// <summary>Creates the session of a <c>connector: sql</c> step, which has its credentials in environment variables.</summary>
    internal abstract SqlSession CreateSession(SqlStepRequest call);

    internal abstract DatabaseConnectionFactory CreateConnections(StepExecution step, DatabaseLogin login, DatabaseRoute route);

    internal abstract StatementAdapter CreateStatementAdapter(DatabaseStepContext context, SqlSession session);

    internal virtual ScriptAdapter CreateScriptAdapter(DatabaseStepContext context, SqlSession session, TimeProvider time) => new();

    internal abstract IStatementChecker CreateChecker(SqlSession session, PlannedDatabase database, ImmutableArray<SqlStatement> statements);

    /// <summary>Looks up what the session's user may do. It reads only the catalog.</summary>
    internal abstract Task<DatabaseUserFacts> InspectUserAsync(SqlSession session, string user, CancellationToken cancellationToken);

    /// <summary>Returns null unless the error comes from this driver's client library.</summary>
    internal abstract SqlError? DescribeError(Exception error);

    /// <summary>Puts the secret values that a statement refers to into it.</summary>
    internal virtual SqlStatement BindSecrets(SqlStatement statement, SqlSecretValues secrets) =>
        throw new StepStartException(StepReason.ValueMissing, $"SQL for {Engine.Title} cannot have secret values");

    /// <summary>Lists the ways in which the server's messages can spell a secret value.</summary>
    internal virtual IEnumerable<string> ListSecretForms(string value) => [];

    /// <summary>Returns the statements of a step that captures rows, as its <see cref="IRowSession"/> needs them.</summary>
    internal virtual Task<ImmutableArray<SqlStatement>> PrepareRowChangeAsync(DatabaseStepContext context, CancellationToken cancellationToken) =>
        Task.FromResult(context.Statements);

    /// <summary>Returns a hint for a user who lacks a privilege to preview or undo a change, or null.</summary>
    internal virtual string? AdviseOnRowPrivileges(string user) => null;

    /// <summary>Returns the rows that the transaction has changed, including cascades and triggers. See <see cref="CanCountRows"/>.</summary>
    internal virtual Task<List<TableCount>> CountChangedRowsAsync(SqlSession session, CancellationToken cancellationToken) =>
        Task.FromResult<List<TableCount>>([]);
}
