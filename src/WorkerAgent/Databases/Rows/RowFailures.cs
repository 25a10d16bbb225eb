using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Creates the results of row changes that failed. The server's messages can quote values, so they go to the restricted result.</summary>
internal static class RowFailures
{
    private const string UnchangedClause = "; nothing was changed";

    internal static StepExecutionResult FromException(Exception error, SqlResultWriter results)
    {
        if (error is OrchestratorClientException)
            return Create(StepReason.SandboxError, $"cannot store or load the rows: {error.Message}");
        if (error is RowChangeException)
        {
            var cause = error.InnerException is { } inner ? $": {FromException(inner, results).Detail}" : "";
            return Create(StepReason.ExpectationFailed, error.Message + cause);
        }

        var failure = SqlErrorReporter.Report(error, results);
        foreach (var line in DatabaseDrivers.DescribeError(error)?.Details ?? [])
            results.AddMessage(line);
        return failure;
    }

    /// <param name="outcome">Null if the rows differed from the preview.</param>
    internal static StepExecutionResult FromOutcome(CommitOutcome? outcome) => outcome switch
    {
        null => MarkUnchanged(Create(StepReason.DigestMismatch, "the rows no longer match the approved preview")),
        CommitOutcome.NotCommitted => MarkUnchanged(Create(StepReason.ConnectionLost, "the database confirmed that the COMMIT was lost")),
        _ => Create(StepReason.ConnectionLost, "the database did not confirm whether the change was committed") with { Outcome = StepOutcome.Unknown },
    };

    internal static StepExecutionResult MarkUnchanged(StepExecutionResult failure) =>
        failure with { Detail = failure.Detail + UnchangedClause, IsUnchanged = true };

    /// <summary>The changes of earlier commands stay, so the failure must not seem to speak for the whole run.</summary>
    internal static StepExecutionResult LimitToThisCommand(StepExecutionResult result) =>
        result with { Detail = result.Detail?.Replace(UnchangedClause, "; this command changed nothing", StringComparison.Ordinal) };

    private static StepExecutionResult Create(StepReason reason, string detail) =>
        new() { Outcome = StepOutcome.Failed, Reason = reason, Detail = detail };
}
