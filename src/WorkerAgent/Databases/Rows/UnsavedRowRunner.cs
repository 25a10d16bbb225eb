using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Counts the rows of a change that cannot be saved, so that it can be approved without the undo that nobody asked for.</summary>
internal sealed class UnsavedRowRunner(DatabaseStepContext context, UnsavedChange obstacle)
{
    /// <summary>Takes the place of a preview's digest, followed by the rows that the statements reported.</summary>
    private const string EffectPrefix = "unsaved-";

    internal static readonly UnsavedChange SlowChange = new("the change takes too long to preview", DestroysData: false);
    internal static readonly UnsavedChange LockedRows = new("another transaction has locked the rows", DestroysData: false);

    private static readonly string[] Verbs = ["delete", "update", "insert"];

    private readonly StepExecution _step = context.Invocation.Step;

    /// <summary>Returns the step that makes the change, which is another one during a preview.</summary>
    internal static PlannedStep FindChange(StepExecution step)
    {
        if (step.Planned is not { IsDryRun: true, StepId: var id })
            return step.Planned!;
        return step.PreviewedStep ?? step.LaterSteps.First(later => later.Preview?.PreviewStepId == id);
    }

    /// <summary>Returns whether the change can run without a preview of its rows, and without saving them.</summary>
    internal static bool CanSkipRows(PlannedStep change) => change is { Database.IsUndoOptional: true } or { CapturesRows: false };

    /// <summary>Returns whether the step saves its rows for an offered undo, although no preview has shown that it can.</summary>
    internal static bool MayRunUnsaved(StepExecution step) => step is { Planned: { IsDryRun: false, OfferedUndo: not null }, ApprovedPreview: null };

    /// <summary>Returns the digest of the preview that approvers saw, or null if the change is held to none.</summary>
    internal static string? FindApprovedDigest(StepExecution step)
    {
        var change = step.PreviewedStep ?? step.Planned!;
        if (change.Preview is { } preview)
            return change.Values.IsDefault ? null : change.Values.FirstOrDefault(value => value.Name == preview.Found)?.Value;
        return step.ChangeScope is { ApprovedEffects: { IsDefault: false } and [var approved] } ? approved.Value : null;
    }

    /// <summary>Returns null unless the error concerns only a preview or an undo that the change can do without.</summary>
    internal static UnsavedChange? FindObstacle(Exception error, StepExecution step)
    {
        if (step is not { IsRollback: false, Planned.Undo: null } || !CanSkipRows(FindChange(step)))
            return null;
        if (error is OrchestratorClientException && MayRunUnsaved(step))
            return new("the server could not store the rows", DestroysData: false);
        // Plain SQL waits longer for a lock.
        if (SqlErrorReporter.GetKind(error) == SqlErrorKind.LockTimeout && MayRunUnsaved(step))
            return LockedRows;
        return Describe(error);
    }

    /// <summary>Returns how the error keeps rows from being previewed or saved, or null if the change itself has failed.</summary>
    internal static UnsavedChange? Describe(Exception error) => error switch
    {
        RowChangeException { ExceedsMaxRows: false } refusal => new(refusal.Message.Split(". ")[0] + refusal.Place, refusal.IsTooLarge),
        _ => DatabaseDrivers.DescribeError(error)?.Obstacle,
    };

    /// <summary>Returns the approved result of a repeated preview without an undo, or null. The step compares the count itself.</summary>
    internal static StepExecutionResult? TryRepeatPreview(StepExecution step) =>
        step.PreviewedStep is not null && FindApprovedEffect(step) is { } effect
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = 0, Outputs = [new(step.Planned!.Outputs.Single().Name, effect)] }
            : null;

    /// <summary>Returns null unless the change was approved by its count.</summary>
    internal static ApprovedRowCount? FindApprovedRows(StepExecution step)
    {
        var fields = FindApprovedEffect(step)?[EffectPrefix.Length..].Split(';');
        return fields is [var direct, var total, ..]
            ? new(long.Parse(direct, CultureInfo.InvariantCulture), long.Parse(total, CultureInfo.InvariantCulture))
            : null;
    }

    /// <summary>Completes a preview, or holds back a change whose approvers expected an undo.</summary>
    internal async Task<StepExecutionResult> ReportAsync(CancellationToken cancellationToken)
    {
        var isCountable = context.Driver.CanCountRows && obstacle != SlowChange;
        if (_step.Planned!.IsDryRun && !context.Driver.CanCountRows && await FindFailureAsync(cancellationToken) is { } failure)
            return failure;
        var (direct, tables) = isCountable ? await TryCountAsync(cancellationToken) : (null, []);
        if (context.Database.MaxRows is { } limit && direct > limit)
            throw RowChangeException.ForMaxRows(direct.Value, limit);
        var total = Math.Max(direct ?? 0, tables.Sum(table => table.Counts.Sum()));
        var size = direct is null ? "" : $" (currently {RowChangeReporter.FormatCount(total)})";
        var overwrites = direct is null ? context.Statements.Any(MayOverwrite) : tables.Exists(table => table.Counts is not [0, 0, _]);
        var unsaved = new UnsavedChange(obstacle.Reason + size, obstacle.DestroysData && overwrites);
        var label = $"{StepEffect.NoUndoLabel}: {unsaved.Reason}";
        if (!_step.Planned!.IsDryRun)
            return StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, $"not started: it has {label}") with { Unsaved = unsaved };

        var bound = direct is { } rows ? new ApprovedRowCount(rows, total).FormatLimit() : "The number of rows is unknown.";
        var change = FindChange(_step);
        if (direct is not null && change.Inspection is { IsEstimate: true })
            bound = $"The SQL now changes {RowChangeReporter.FormatCount(total)}.";
        if (direct is null)
            bound = await ImportFile.DescribeAsync(_step, change, cancellationToken) + bound;
        var wantsUndo = change.SavesChanges;
        if (!wantsUndo)
            label = $"The rows are not shown: {unsaved.Reason}";
        var shown = await context.Invocation.WriteOutputAsync($"{string.Concat(tables.SelectMany(FormatCounts))}{bound}\n{label}\n");
        var digest = FormattableString.Invariant($"{EffectPrefix}{direct}");
        var effect = direct is null ? digest : SqlEffect.Format(digest, total, tables.Select(table => table.Name));
        return new()
        {
            Outcome = StepOutcome.Succeeded,
            ExitCode = 0,
            Outputs = [new(_step.Planned.Outputs.Single().Name, effect)],
            StdoutTail = shown[..Math.Min(shown.Length, SandboxStepExecutor.ResultTailCharacters)],
            HasPreviewGap = true,
            Unsaved = wantsUndo ? unsaved : null,
            Findings = change.OfferedUndo is null ? null : new() { Loss = unsaved.Reason },
        };
    }

    private static string? FindApprovedEffect(StepExecution step)
    {
        var effect = FindApprovedDigest(step);
        return effect?.StartsWith(EffectPrefix, StringComparison.Ordinal) == true ? effect : null;
    }

    private static IEnumerable<string> FormatCounts(TableCount table) => Verbs.Zip(table.Counts)
        .Where(action => action.Second > 0)
        .Select(action => $"{action.First} {table.Name}: {RowChangeReporter.FormatCount(action.Second)}\n");

    /// <summary>Prints the cause too, because the requester may not see a preview's result yet.</summary>
    private async Task<StepExecutionResult?> FindFailureAsync(CancellationToken cancellationToken)
    {
        var checker = new SqlPrechecker(context);
        var failure = await checker.FindFailureAsync([FindChange(_step)], cancellationToken);
        if (failure is not null && checker.MessageWithoutValues is { } message)
            await context.Invocation.WriteOutputAsync(context.Results.Secrets.MaskMessage(message) + "\n");
        return failure;
    }

    private bool MayOverwrite(SqlStatement statement) => context.Engine.Rows.MayBeChange(statement.Text)
        && !statement.Text.TrimStart().StartsWith("INSERT", StringComparison.OrdinalIgnoreCase);

    /// <summary>Gives up before the step's time limit, because a change that is too slow to count can still be approved.</summary>
    private async Task<(long? Direct, List<TableCount> Tables)> TryCountAsync(CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(_step.Timeout / 3);
        try
        {
            return await CountAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, []);
        }
    }

    /// <summary>Runs the statements and rolls them back. The transaction's counters include cascades and triggers.</summary>
    private async Task<(long? Direct, List<TableCount> Tables)> CountAsync(CancellationToken cancellationToken)
    {
        await using var session = await context.OpenSessionAsync(cancellationToken);
        var runner = new SqlStatementRunner(context, session);
        await runner.BeginAsync(cancellationToken);
        foreach (var (index, statement) in context.Statements.Index())
            await SqlErrorReporter.TrackAsync(index, runner.RunAsync(statement, cancellationToken));
        await session.CheckDeferredConstraintsAsync(cancellationToken);
        var tables = await context.Driver.CountChangedRowsAsync(session, cancellationToken);
        await session.ExecuteAsync("ROLLBACK", cancellationToken);
        return (runner.ChangedRows, tables);
    }
}
