using System.Text.RegularExpressions;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>What a step needs to work with its database.</summary>
internal sealed record DatabaseStepContext(
    CommandInvocation Invocation, DatabaseRoute Route, DatabaseConnectionFactory Connections, SqlResultWriter Results)
{
    internal PlannedDatabase Database => Invocation.Step.Planned!.Database!;

    internal SqlEngine Engine => Database.GetEngine();

    internal DatabaseDriver Driver => DatabaseDrivers.For(Engine);

    /// <exception cref="StepStartException">The command is not valid SQL for a step.</exception>
    internal ImmutableArray<SqlStatement> Statements
    {
        get => field.IsDefault ? ParseStatements() : field;
        init;
    }

    /// <summary>Creates connections as another of the database's users, on the step's route.</summary>
    internal DatabaseConnectionFactory CreateConnections(DatabaseLogin login) => Driver.CreateConnections(Invocation.Step, login, Route);

    /// <summary>Opens a session whose notices go to the step's result.</summary>
    internal async Task<SqlSession> OpenSessionAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await Connections.OpenSessionAsync(Results.AddMessage, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            throw new StepStartException(StepReason.Unreachable, $"the step ended before {Database.FormatEndpoint()} accepted its connection");
        }
    }

    /// <summary>Shows a warning, if there is one, with the rows and to everyone who can view the run. It must not contain values.</summary>
    internal async Task WarnAsync(string? warning)
    {
        // The preview that is repeated before a step has no result of its own.
        if (warning is null || Invocation.Step.IsPreview)
            return;
        Results.AddMessage(warning);
        await Invocation.WriteOutputAsync(warning + "\n");
    }

    /// <summary>Writes the step's output, which must not contain values, and applies its <c>expect</c> and <c>outputs</c>.</summary>
    internal async Task<StepExecutionResult> CompleteAsync(string text)
    {
        var step = Invocation.Step;
        var shown = await Invocation.WriteOutputAsync(text);
        var outputs = StepOutputExtractor.ExtractOutputs(step, () => shown, out var problem, Results.Columns);
        if (step.Expect.StdoutMatches is { } pattern
            && !Regex.IsMatch(shown, pattern, RegexOptions.NonBacktracking | RegexOptions.Multiline, Regex.InfiniteMatchTimeout))
            problem = "the row counts do not match the expected pattern";
        return problem is null
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = 0, Outputs = outputs }
            : new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, ExitCode = 0, Detail = problem };
    }

    private ImmutableArray<SqlStatement> ParseStatements() =>
        SqlScript.Parse(Invocation.Step.Command, Engine, out var problem) is { IsEmpty: false } statements
            ? [.. statements.Select(statement => Results.Secrets.Bind(statement, Driver))]
            : throw new StepStartException(StepReason.ValueMissing, problem!);
}
