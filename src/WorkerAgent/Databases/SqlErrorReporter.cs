using System.Data.Common;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Reports a database's error. Any message can quote a value, as a failed cast does, so everyone else sees only its class.</summary>
internal static class SqlErrorReporter
{
    internal const string WriteUserAdvice = "To run the SQL as the write user, give it a rollback or say why it has none";

    private const string StatementKey = "cavra.statement";

    /// <summary>Runs the work of one statement, so that a report of its error names the statement.</summary>
    internal static async Task<T> TrackAsync<T>(int index, Task<T> work)
    {
        await TrackAsync(() => index, work);
        return await work;
    }

    /// <param name="getIndex">Returns the position of the statement that the work has reached.</param>
    internal static async Task TrackAsync(Func<int> getIndex, Task work)
    {
        try
        {
            await work;
        }
        catch (DbException error)
        {
            error.Data[StatementKey] = getIndex() + 1;
            throw;
        }
    }

    internal static SqlErrorKind GetKind(Exception error) => DatabaseDrivers.DescribeError(error)?.Kind ?? SqlErrorKind.Other;

    internal static bool IsMissingPrivilege(Exception error) => GetKind(error) == SqlErrorKind.MissingPrivilege;

    internal static string GetMessage(Exception error) => DatabaseDrivers.DescribeError(error)?.Message ?? error.GetBaseException().Message;

    /// <summary>Returns the message of an error in the statement's text, or of a violated constraint, which has only names. Otherwise null.</summary>
    internal static string? FindMessageWithoutValues(Exception error) =>
        DatabaseDrivers.DescribeError(error) is { HasNoValues: true } described ? "ERROR:  " + described.Message : null;

    /// <summary>Adds the server's message to the result, and returns a failure without values.</summary>
    internal static StepExecutionResult Report(Exception error, SqlResultWriter results)
    {
        if (error is OperationCanceledException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.Cancelled, Detail = "the statement was cancelled" };
        if (error is OrchestratorClientException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.SandboxError, Detail = $"cannot store the result: {error.Message}" };
        if (error is SqlSecretException)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ValueMissing, Detail = error.Message };
        if (error is ImportException)
        {
            results.AddMessage("ERROR:  " + error.Message);
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1, Detail = error.Message };
        }

        results.FailedStatement ??= error.Data[StatementKey] as int?;
        results.ErrorCode ??= DatabaseDrivers.DescribeError(error)?.Code;
        results.AddMessage("ERROR:  " + GetMessage(error));
        if (error is not DbException { SqlState: not null } refusal)
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ConnectionLost, Detail = "the connection to the database failed" };
        return new()
        {
            Outcome = StepOutcome.Failed,
            Reason = GetKind(refusal) == SqlErrorKind.Timeout ? StepReason.Timeout : StepReason.ExitCode,
            ExitCode = 1,
            Detail = $"the database reported {Classify(refusal)}",
        };
    }

    // A function can raise any SQLSTATE, so even the code is not repeated.
    private static string Classify(DbException error) => (GetKind(error), error.SqlState) switch
    {
        (SqlErrorKind.Timeout, _) => "a statement timeout",
        (SqlErrorKind.LockTimeout, _) => "a lock timeout",
        (SqlErrorKind.MissingPrivilege, _) => "a missing privilege",
        (SqlErrorKind.DuplicateName, _) => "a name that already exists",
        (_, "25006") => "a write in a read-only transaction. To run the SQL as a change, give it a rollback or say why it has none",
        (_, ['4', '2', ..]) => "a syntax error or an unknown name",
        (_, ['2', '3', ..]) => "a constraint violation",
        (_, ['2', '2', ..]) => "an invalid value",
        (_, ['4', '0', ..]) => "a conflict with another transaction",
        _ => "an error",
    };
}
