using System.Data.Common;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using MySqlConnector;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Reports a database's error. Any message can quote a value, as a failed cast does, so everyone else sees only its class.</summary>
internal static class SqlErrorReporter
{
    internal const string WriteUserAdvice = "To run the SQL as the write user, give it a rollback or say why it has none";

    private const string StatementKey = "cavra.statement";

    /// <summary>Runs the work of one statement, so that a report of its error names the statement.</summary>
    internal static async Task<T> TrackAsync<T>(int index, Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (DbException error)
        {
            error.Data[StatementKey] = index + 1;
            throw;
        }
    }

    internal static bool IsMissingPrivilege(Exception error) =>
        error is DbException { SqlState: "42501" } or MySqlException { Number: 1044 or 1095 or 1142 or 1143 or 1227 or 1370 };

    /// <summary>Returns the message of an error in the statement's text, or of a violated constraint, which has only names. Otherwise null.</summary>
    internal static string? FindMessageWithoutValues(Exception error) => error switch
    {
        PostgresException { SqlState: ['4', '2', ..], Position: > 0, Where: null } parsed => "ERROR:  " + parsed.MessageText,
        PostgresException { SqlState: ['2', '3', ..], TableName: not null, Where: null } violated => "ERROR:  " + violated.MessageText,
        MySqlException { Number: 1052 or 1054 or 1064 or 1142 or 1143 or 1146 } => "ERROR:  " + error.Message,
        _ => null,
    };

    /// <summary>Adds the server's message to the result, and returns a failure without values.</summary>
    internal static StepExecutionResult Report(Exception error, SqlResultWriter results)
    {
        if (error is OperationCanceledException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.Cancelled, Detail = "the statement was cancelled" };
        if (error is OrchestratorClientException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.SandboxError, Detail = $"cannot store the result: {error.Message}" };
        if (error is SqlSecretException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ValueMissing, Detail = error.Message };
        results.FailedStatement ??= error.Data[StatementKey] as int?;
        results.AddMessage("ERROR:  " + ((error as PostgresException)?.MessageText ?? error.GetBaseException().Message));
        if (error is not DbException { SqlState: not null } refusal)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ConnectionLost, Detail = "the connection to the database failed" };
        return new()
        {
            Outcome = StepOutcome.Failed,
            Reason = IsTimeout(refusal) ? StepReason.Timeout : StepReason.ExitCode,
            ExitCode = 1,
            Detail = $"the database reported {Classify(refusal)}",
        };
    }

    private static bool IsTimeout(DbException error) => error is { SqlState: "57014" } or MySqlException { Number: 1969 or 3024 };

    // A function can raise any SQLSTATE, so even the code is not repeated.
    private static string Classify(DbException error) => error switch
    {
        _ when IsTimeout(error) => "a statement timeout",
        { SqlState: "55P03" } or MySqlException { Number: 1205 } => "a lock timeout",
        _ when IsMissingPrivilege(error) => "a missing privilege",
        { SqlState: "25006" } => "a write in a read-only transaction. To run the SQL as a change, give it a rollback or say why it has none",
        { SqlState: "42701" or "42710" or "42P06" or "42P07" } or MySqlException { Number: 1050 or 1060 or 1061 } => "a name that already exists",
        { SqlState: ['4', '2', ..] } => "a syntax error or an unknown name",
        { SqlState: ['2', '3', ..] } => "a constraint violation",
        { SqlState: ['2', '2', ..] } => "an invalid value",
        { SqlState: ['4', '0', ..] } => "a conflict with another transaction",
        _ => "an error",
    };
}
