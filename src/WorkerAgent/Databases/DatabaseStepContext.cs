using System.Text.RegularExpressions;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>What a step needs to work with its database.</summary>
internal sealed record DatabaseStepContext(
    CommandInvocation Invocation, DatabaseRoute Route, DatabaseConnectionFactory Connections, SqlResultWriter Results)
{
    internal PlannedDatabase Database => Invocation.Step.Planned!.Database!;

    /// <exception cref="StepStartException">The command is not valid SQL for a step.</exception>
    internal ImmutableArray<SqlStatement> Statements =>
        SqlScript.Parse(Invocation.Step.Command, Database.IsPostgres, out var problem) is { IsEmpty: false } statements
            ? statements
            : throw new StepStartException(StepReason.ValueMissing, problem!);

    /// <summary>Writes the step's output, which must not contain values, and applies its <c>expect</c> and <c>outputs</c>.</summary>
    internal async Task<StepExecutionResult> CompleteAsync(string text)
    {
        var step = Invocation.Step;
        var shown = await Invocation.WriteOutputAsync(text);
        var outputs = StepOutputExtractor.ExtractOutputs(step, () => shown, out var problem);
        if (step.Expect.StdoutMatches is { } pattern
            && !Regex.IsMatch(shown, pattern, RegexOptions.NonBacktracking | RegexOptions.Multiline, Regex.InfiniteMatchTimeout))
            problem = "the row counts do not match the expected pattern";
        return problem is null
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = 0, Outputs = outputs }
            : new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, ExitCode = 0, Detail = problem };
    }
}
