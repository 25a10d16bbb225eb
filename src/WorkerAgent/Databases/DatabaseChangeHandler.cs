using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Dumps;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>
/// Runs the steps that have a database. The worker itself is the client, so only the program of a dump gets a password in a sandbox.
/// </summary>
internal sealed class DatabaseChangeHandler(StepCommandRunner commands, NetworkTargetResolver targets, TimeProvider time) : IChangeHandler
{
    /// <summary>A preview locks rows, so one that nobody asked for does not get all the time of its step.</summary>
    private static readonly TimeSpan PreviewTimeout = TimeSpan.FromMinutes(1);

    private delegate Task<StepExecutionResult> DatabaseWork(DatabaseStepContext context, CancellationToken cancellationToken);

    public bool CanHandle(StepExecution step) => step.Planned?.Database is not null;

    public Task<StepExecutionResult> InspectAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.PreviewedStep is { Database.IsDump: true })
            return RunAsync(invocation, (context, token) => new DumpChecker(context, commands, time).InspectAsync(token), cancellationToken);

        var inspection = step.Planned!.Inspection!;
        if (SqlScript.IsCheck(inspection.Command) || !step.Planned.Database!.AllowPreviews || step.ShellStateKey.IsEmpty)
        {
            // The server's messages can quote values, and nobody has approved a read.
            var withoutResult = invocation with { Step = step with { SaveResultPage = _ => Task.CompletedTask } };
            return RunAsync(withoutResult, (context, token) => new SqlPrechecker(context).InspectAsync(null, token), cancellationToken);
        }

        if (UnsavedRowRunner.TryRepeatPreview(step) is { } approved)
            return Task.FromResult(approved);
        var limit = inspection.IsEstimate ? PreviewEstimate.Timeout : PreviewTimeout;
        var limited = step with { Timeout = step.Timeout < limit ? step.Timeout : limit };
        return RunAsync(invocation with { Step = limited }, TryRowsAsync, cancellationToken);
    }

    public Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        UnsavedRowRunner.TryRepeatPreview(invocation.Step) is { } approved
            ? Task.FromResult(approved)
            : RunAsync(invocation, ChangeRowsAsync, cancellationToken);

    public Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        RunAsync(invocation, SelectWork(invocation.Step), cancellationToken);

    public Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        RunAsync(invocation, ChangeRowsAsync, cancellationToken);

    private DatabaseWork SelectWork(StepExecution step) => step switch
    {
        { Planned: { Database.IsDump: true, Copy: var download } } => (context, cancellationToken) =>
            new DumpRunner(context, step.Command, isDownload: download is not null).RunAsync(commands, cancellationToken),
        { IsRollback: false, ApprovedPreview: RowPreview, Planned.Rollback: not { Automatic: true } } => ChangeRowsAsync,
        { IsRollback: false, Planned.OfferedUndo: not null } => SaveIfPossibleAsync,
        { IsRollback: false, Planned.CapturesRows: true, ChangeScope: not { CanRunUnsaved: true } } => ChangeRowsAsync,
        _ when SqlScript.IsPrecheck(step.Command) => CheckLaterStepsAsync,
        _ when SqlScript.IsCheck(step.Command) => DatabaseChecker.CheckAsync,
        { Planned.Copy.Export: not null } => (context, cancellationToken) => SqlExporter.RunAsync(context, time, cancellationToken),
        { Planned.Database.CanWrite: false } => SqlQueryRunner.RunAsync,
        _ => (context, cancellationToken) => SqlScriptRunner.RunAsync(context, time, cancellationToken),
    };

    private async Task<StepExecutionResult> CheckLaterStepsAsync(DatabaseStepContext context, CancellationToken cancellationToken) =>
        await new DumpChecker(context, commands, time).FindFailureAsync(cancellationToken)
        ?? await new SqlPrechecker(context).CheckAsync(cancellationToken);

    /// <summary>Previews the rows of a step that has no preview step. A failure is only a warning.</summary>
    private async Task<StepExecutionResult> TryRowsAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var trial = await ChangeRowsAsync(context, cancellationToken);
        if (context.Invocation.Step.IsPreview || cancellationToken.IsCancellationRequested)
            return trial;
        var checker = new SqlPrechecker(context);
        if (trial.Outcome != StepOutcome.Succeeded)
            return await checker.InspectAsync(trial.Detail, cancellationToken);
        await checker.WarnOfWrittenRollbackAsync(cancellationToken);
        return trial;
    }

    /// <summary>Runs a change that has an offered undo, and no rows that it is held to.</summary>
    private async Task<StepExecutionResult> SaveIfPossibleAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var step = context.Invocation.Step;
        var loss = "its rows were not saved";
        if (step is { ChangeScope: not { CanRunUnsaved: true }, ShellStateKey.IsEmpty: false })
        {
            var saved = await CaptureRowsAsync(context, cancellationToken);
            if (saved.Unsaved is not { } obstacle)
                return saved;
            loss = obstacle.Reason;
            await context.Invocation.Pump.WriteStatusAsync($"{StepEffect.NoUndoLabel}: {loss}\n");
        }

        var result = await SqlScriptRunner.RunAsync(context, time, cancellationToken);
        return result.IsUnchanged ? result : result with { Findings = new() { Loss = loss } };
    }

    private async Task<StepExecutionResult> ChangeRowsAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var result = await CaptureRowsAsync(context, cancellationToken);
        if (result.Unsaved is not { } obstacle)
            return result;
        if (context.Invocation.Step.Planned is { IsDryRun: false, Database.IsUndoOptional: false })
            return RowFailures.FromOutcome(null);
        return await CountRowsAsync(context, obstacle, cancellationToken);
    }

    private async Task<StepExecutionResult> CaptureRowsAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var typed = context;
        try
        {
            if (context.Invocation.Step is { IsRollback: false, Planned.Undo: null })
                typed = context with { Statements = await context.Driver.PrepareRowChangeAsync(context, cancellationToken) };
        }
        catch (RowChangeException error) when (UnsavedRowRunner.FindObstacle(error, context.Invocation.Step) is { } obstacle)
        {
            return new() { Outcome = StepOutcome.NotRun, Unsaved = obstacle };
        }
        catch (Exception error) when (error is DbException or OperationCanceledException or RowChangeException or ImportException)
        {
            return RowFailures.MarkUnchanged(RowFailures.FromException(error, context.Results));
        }

        return await RowStepRunner.RunAsync(typed, time, cancellationToken);
    }

    private static async Task<StepExecutionResult> CountRowsAsync(
        DatabaseStepContext context, UnsavedChange obstacle, CancellationToken cancellationToken)
    {
        try
        {
            return await new UnsavedRowRunner(context, obstacle).ReportAsync(cancellationToken);
        }
        // Any exception can quote a value, so none may reach the worker's log.
        catch (Exception error) when (error is not (StepStartException or OutOfMemoryException))
        {
            return RowFailures.MarkUnchanged(RowFailures.FromException(error, context.Results));
        }
    }

    private async Task<StepExecutionResult> RunAsync(CommandInvocation invocation, DatabaseWork work, CancellationToken cancellationToken)
    {
        using var scope = new PlanningScope(CancellationToken.None);
        var step = invocation.Step;
        var database = step.Planned!.Database!;
        var secrets = await SqlSecretValues.LoadAsync(step, cancellationToken);
        await using var route = await StartAsync(invocation, database, cancellationToken);
        var driver = DatabaseDrivers.For(database.GetEngine());
        await using var connections = driver.CreateConnections(step, SqlExplainScript.SelectLogin(step.Command, database), route);
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var started = time.GetTimestamp();
        var outputs = StepOutputExtractor.ShouldExtractOutputs(step) ? step.Planned!.Outputs : [];
        var results = new SqlResultWriter(step.SaveResultPage!)
        {
            Columns = new(outputs.Select(output => output.Column).OfType<string>()),
            Secrets = secrets,
            IsWrapped = database.IsWrapped,
        };
        StepExecutionResult result;
        try
        {
            var context = new DatabaseStepContext(invocation, route, connections, results);
            await CatalogReadChecker.CheckAsync(context, stop.Token);
            result = await work(context, stop.Token);
        }
        catch (Exception error) when (error is DbException or OperationCanceledException or OrchestratorClientException or ImportException)
        {
            result = SqlErrorReporter.Report(error, results);
        }

        if (result.Reason == StepReason.Cancelled && !cancellationToken.IsCancellationRequested)
            result = result with { Reason = StepReason.Timeout, Detail = $"timed out after {step.Timeout.TotalSeconds:0} s; {result.Detail}" };
        if (step.EarlierSteps.Any(earlier => earlier.IsChange))
            result = RowFailures.LimitToThisCommand(result);
        return await SaveResultAsync(invocation, results, result with { ExecutionMs = (long)time.GetElapsedTime(started).TotalMilliseconds });
    }

    /// <summary>A change that was committed has succeeded even if its result is lost.</summary>
    private static async Task<StepExecutionResult> SaveResultAsync(CommandInvocation invocation, SqlResultWriter results, StepExecutionResult result)
    {
        try
        {
            await results.CompleteAsync();
            return result;
        }
        catch (OrchestratorClientException error)
        {
            var failure = SqlErrorReporter.Report(error, results);
            await invocation.Pump.WriteStatusAsync(failure.Detail + "\n");
            return result.Outcome != StepOutcome.Succeeded || invocation.Step.Planned is { Database.CanWrite: true, IsDryRun: false }
                ? result
                : failure;
        }
    }

    private async Task<DatabaseRoute> StartAsync(CommandInvocation invocation, PlannedDatabase database, CancellationToken cancellationToken)
    {
        try
        {
            await invocation.RecordStart();
            await invocation.EnsureLease();
            cancellationToken.ThrowIfCancellationRequested();
            return database.Jump is null
                ? await DatabaseRoute.ForDirectConnectionAsync(database.FormatEndpoint(), targets, cancellationToken)
                : DatabaseRoute.ForTunnel(await commands.CreateTunneledTargetAsync(invocation, database.ToHost(), cancellationToken));
        }
        catch (OperationCanceledException)
        {
            throw new StepStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
        catch (Exception error) when (error is SandboxException or StepJournalException or OrchestratorClientException or IOException)
        {
            throw new StepStartException(error is OrchestratorClientException ? StepReason.CredentialError : StepReason.SandboxError, error.Message);
        }
    }
}
