using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.MySqlRows;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Runs the stages of a database step that has an automatic preview or rollback.</summary>
internal sealed class RowStepRunner(DatabaseStepContext context, IRowSession session, CancellationToken cancellationToken)
{
    private const string UntriedWarning = "Warning: the insert was not tried, because that would use up IDs. "
        + "The server may round or convert the given values, and skip or reject rows.";

    private readonly StepExecution _step = context.Invocation.Step;
    private readonly RowChangeReporter _reporter = new(context);
    private long? _savedPosition;

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        // A preview runs the statements twice, and then their undo.
        var timeout = context.Invocation.Step.Timeout / 3;
        await using IRowSession session = context.Database.IsPostgres
            ? new RowChangeSession(context.Connections.OpenPostgresAsync, time, cancellationToken) { StatementTimeout = timeout }
            : new MySqlRowSession(context.Connections.OpenMySqlAsync, time, cancellationToken)
            {
                TransactionTimeout = timeout,
                RefusesUnseenCascades = RequiresWholeUndo(context.Invocation.Step),
            };
        var runner = new RowStepRunner(context, session, cancellationToken);
        var restorer = new RowRestorer(context, session);
        try
        {
            return await (context.Invocation.Step switch
            {
                { IsRollback: true } => AutomaticRollbackRunner.RunAsync(context.Invocation, restorer, time, cancellationToken),
                { Planned: { Undo: not null, IsDryRun: true } } => restorer.PreviewRunUndoAsync(cancellationToken),
                { Planned.Undo: not null } => restorer.UndoRunAsync(),
                { Planned.IsDryRun: true } => runner.PreviewAsync(),
                _ => runner.ApplyAsync(),
            });
        }
        // Any exception can quote a value, so none may reach the worker's log.
        catch (Exception error) when (error is not (StepStartException or OutOfMemoryException))
        {
            if (!session.MayHaveCommitted && UnsavedRowRunner.FindObstacle(error, context.Invocation.Step) is { } obstacle)
                return new() { Outcome = StepOutcome.NotRun, Unsaved = obstacle };
            var failure = RowFailures.FromException(error, context.Results);
            await ExplainAsync(context, error);
            return session.MayHaveCommitted ? failure : RowFailures.MarkUnchanged(failure);
        }
    }

    /// <summary>A preview also puts what has no values into its output, because its requester may not see the result yet.</summary>
    private static async Task ExplainAsync(DatabaseStepContext context, Exception error)
    {
        var step = context.Invocation.Step;
        List<string> lines = [];
        if (SqlErrorReporter.IsMissingPrivilege(error) && context.Database.IsPostgres)
            lines.Add($"HINT:  For a preview or undo, {context.Connections.User} must also read the tables that triggers change.");
        if (error is RowChangeException { HasUnseenCascade: true })
            lines.Add($"HINT:  {UnseenCascadeFormatter.FormatAdvice(context.Database.Name)}");
        if (error is RowChangeException && step.Planned!.Undo is null)
            lines.Add("HINT:  To run the SQL without a preview and undo, write its rollback or say why it has none.");
        lines.ForEach(context.Results.AddMessage);
        if (step is not { IsPreview: false, Planned: { IsDryRun: true, Undo: null } })
            return;
        if (SqlErrorReporter.FindMessageWithoutValues(error) is { } mistake)
            lines.Insert(0, context.Results.Secrets.MaskMessage(mistake));
        foreach (var line in lines)
            await context.Invocation.WriteOutputAsync(line + "\n");
    }

    /// <summary>The undo of a finished run has an approval of its own, which warns instead.</summary>
    private static bool RequiresWholeUndo(StepExecution step) =>
        step.Planned!.Undo is null && UnsavedRowRunner.FindChange(step).Database is { IsUndoOptional: false };

    private async Task<StepExecutionResult> PreviewAsync()
    {
        var previewed = UnsavedRowRunner.FindChange(_step);
        var preview = await session.PreviewAsync(context.Statements, rehearsesUndo: previewed.Rollback is { Automatic: true });
        CheckRowLimit(preview.Changes);
        var warnings = preview.Exemptions.FormatWarnings().ToList();
        var unseen = UnseenCascadeFormatter.Describe(UnseenCascadeFormatter.ListTables(preview.Changes));
        if (unseen is not null)
            warnings.Add(UnseenCascadeFormatter.FormatWarning(unseen, context.Database.Name));
        var hasUntried = preview.Changes.Exists(change => change.IsUntried);
        if (hasUntried)
            warnings.Add(UntriedWarning);
        var result = await _reporter.CompletePreviewAsync(preview.Changes, [], warnings, text => ComputeDigest(text, preview.Times));
        await _reporter.WriteQueryResultsAsync(session.QueryResults);
        var findings = unseen is null ? null : new ChangeFindings { HasSaved = true, Loss = unseen };
        return result with { Preview = preview, HasPreviewGap = hasUntried || unseen is not null, Findings = findings };
    }

    /// <summary>A repeated preview keeps the approved digest if only time has passed.</summary>
    private string ComputeDigest(string text, GeneratedTimes times)
    {
        var hash = _reporter.ComputeHash(text + times.Effect);
        if (_step.PreviewedStep is { Preview: { } preview } step)
        {
            var approved = step.Values.First(value => value.Name == preview.Found).Value.Split(';')[0];
            if (approved.StartsWith(hash, StringComparison.Ordinal) && times.FollowsStamp(approved[hash.Length..], _reporter.ComputeHash))
                return approved;
        }

        return hash + times.FormatStamp(_reporter.ComputeHash);
    }

    private async Task<StepExecutionResult> ApplyAsync()
    {
        var exemptions = (_step.ApprovedPreview as RowPreview)?.Exemptions ?? (await session.RehearseAsync(context.Statements)).Exemptions;
        var (saved, outcome) = await session.ApplyAsync(context.Statements, exemptions, VerifyAndSaveAsync);
        if (outcome == CommitOutcome.Committed)
            await _reporter.ReportEvidenceAsync(saved.Changes, exemptions);
        await StoreOutcomeAsync(saved, outcome);
        if (outcome != CommitOutcome.Committed)
            return RowFailures.FromOutcome(outcome);
        var total = RowChangeReporter.FormatCount(saved.Changes.Sum(change => change.Rows.Count));
        var warnings = string.Concat(exemptions.FormatWarnings().Select(warning => warning + "\n"));
        return await context.CompleteAsync($"{total} changed\n{RowChangeReporter.FormatCounts(saved.Changes)}{warnings}");
    }

    private async Task<bool> VerifyAndSaveAsync(SavedRows saved)
    {
        if (_step.Planned!.Preview is not null && (_step.ApprovedPreview as RowPreview)?.Matches(saved.Changes) != true)
            return false;
        CheckRowLimit(saved.Changes);
        CheckUnseenCascades(saved.Changes);
        if (_step.SavedObjects is { } store && saved.Changes.Count > 0)
            _savedPosition = await store.AddAsync(saved, cancellationToken);
        await context.Invocation.EnsureLease();
        return true;
    }

    /// <summary>If this fails, the step's outcome stands, and a rollback asks the database about the transaction.</summary>
    private async Task StoreOutcomeAsync(SavedRows saved, CommitOutcome? outcome)
    {
        try
        {
            if (_savedPosition is { } position && outcome != CommitOutcome.Unknown)
                await (outcome == CommitOutcome.Committed
                    ? _step.SavedObjects!.ReplaceAsync(position, saved with { PendingTransaction = null }, CancellationToken.None)
                    : _step.SavedObjects!.RemoveAsync(position, CancellationToken.None));
            if (outcome == CommitOutcome.Committed && await _reporter.TryWriteRowsAsync(saved.Changes, []))
                await _reporter.WriteQueryResultsAsync(session.QueryResults);
        }
        catch (OrchestratorClientException error)
        {
            await context.Invocation.Pump.WriteStatusAsync($"cannot store the result: {error.Message}\n");
        }
    }

    /// <summary>Without the preview's warning, approvers expect an undo that restores everything.</summary>
    private void CheckUnseenCascades(IEnumerable<TableChange> changes)
    {
        var announced = UnseenCascadeFormatter.ListTables((_step.ApprovedPreview as RowPreview)?.Changes ?? []);
        if (UnseenCascadeFormatter.ListTables(changes).Except(announced, StringComparer.Ordinal).ToList() is [_, ..] tables)
            throw RowChangeException.ForUnseenCascade(tables);
    }

    private void CheckRowLimit(IReadOnlyCollection<TableChange> changes)
    {
        // This limit includes the rows that cascades change.
        if (context.Database.CountsAllRows && UnseenCascadeFormatter.ListTables(changes) is { Count: > 0 } uncounted)
            throw RowChangeException.ForUnseenCascade(uncounted);
        var total = changes.Sum(change => change.Rows.Count);
        if (context.Database.CountsAllRows && total > context.Database.MaxRows)
        {
            throw new RowChangeException($"the SQL changes {RowChangeReporter.FormatCount(total)}, but max_rows is {context.Database.MaxRows}. "
                + "Under a standing approval for any value, that limit includes cascades and triggers")
            {
                ExceedsMaxRows = true,
            };
        }

        var rows = changes.Where(change => !change.IsIndirect).Sum(change => change.Rows.Count(row => !row.IsDerived));
        if (rows > context.Database.MaxRows)
            throw RowChangeException.ForMaxRows(rows, context.Database.MaxRows.Value);
    }
}
