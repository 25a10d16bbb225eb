using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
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

    private string? UndoObstacle => (_step.ApprovedPreview as RowPreview)?.UndoObstacle;

    /// <summary>Whether the step's output must be the same as if its rows had not been saved.</summary>
    private bool HasPlainOutput => !_step.Planned!.CapturesRows && session.StatementResults.Count > 0;

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        // A preview runs the statements twice, and then their undo. A change that may run unsaved keeps most of its time for that.
        var timeout = context.Invocation.Step.Timeout / (UnsavedRowRunner.MayRunUnsaved(context.Invocation.Step) ? 10 : 3);
        var options = new RowSessionOptions(timeout)
        {
            IsHurried = IsOptionalPreview(context.Invocation.Step),
            MaxResultRows = NeedsStatementResults(context) ? context.Database.MaxResultRows : null,
            RefusesUnseenCascades = RequiresWholeUndo(context.Invocation.Step),
        };
        await using var session = context.Connections.CreateRowSession(options, time, cancellationToken);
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
        if (SqlErrorReporter.IsMissingPrivilege(error) && context.Driver.AdviseOnRowPrivileges(context.Connections.User) is { } advice)
            lines.Add($"HINT:  {advice}");
        if (error is RowChangeException { HasUnseenCascade: true })
            lines.Add($"HINT:  {UnseenCascadeFormatter.FormatAdvice(context.Database.Name)}");
        if (error is RowChangeException && step.Planned!.Undo is null && UnsavedRowRunner.FindChange(step).CapturesRows)
            lines.Add("HINT:  To run the SQL without an automatic undo, write its rollback or say why it has none.");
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
        step.Planned!.Undo is null && !UnsavedRowRunner.CanSkipRows(UnsavedRowRunner.FindChange(step));

    private static bool IsOptionalPreview(StepExecution step) =>
        step is { IsPreview: false, Planned: { IsDryRun: true, Undo: null } } && UnsavedRowRunner.CanSkipRows(UnsavedRowRunner.FindChange(step));

    /// <summary>Returns whether the step is wrapped, returns rows of a change, or has outputs or an expectation for plain SQL.</summary>
    private static bool NeedsStatementResults(DatabaseStepContext context)
    {
        var step = context.Invocation.Step;
        if (step is not { IsRollback: false, Planned: { IsDryRun: false, Undo: null } planned })
            return false;
        var readsOutput = !planned.Outputs.IsDefaultOrEmpty || step.Expect.StdoutMatches is not null;
        if (context.Database.IsWrapped || (readsOutput && !planned.CapturesRows))
            return true;
        return SqlStatementAnalyzer.ListWords(step.Command.Argv[0], context.Engine).Contains("returning");
    }

    private async Task<StepExecutionResult> PreviewAsync()
    {
        var previewed = UnsavedRowRunner.FindChange(_step);
        var preview = await RunTrialsAsync(previewed);
        CheckRowLimit(preview.Changes);
        var warnings = preview.Exemptions.FormatWarnings().ToList();
        var unseen = UnseenCascadeFormatter.Describe(UnseenCascadeFormatter.ListTables(preview.Changes));
        if (unseen is not null)
            warnings.Add(UnseenCascadeFormatter.FormatWarning(unseen, context.Database.Name));
        var hasUntried = preview.Changes.Exists(change => change.IsUntried);
        if (hasUntried)
            warnings.Add(UntriedWarning);
        if (preview.UndoObstacle is { } obstacle)
            warnings.Add($"{StepEffect.NoUndoLabel}: {obstacle}");
        var computed = preview.Changes.Where(change => change.Rows.Any(row => row.IsComputed)).Select(change => change.Table.Root).Distinct();
        var notes = computed.Select(table => $"Triggers compute values in {table} when the step runs, so those can differ from this preview.");
        var result = await _reporter.CompletePreviewAsync(preview.Changes, [], warnings, text => ComputeDigest(text, preview), [.. notes]);
        await _reporter.WriteQueryResultsAsync(session.QueryResults);
        var findings = unseen is null ? null : new ChangeFindings { HasSaved = true, Loss = unseen };
        if (preview.UndoObstacle is not null)
            findings = new() { Loss = preview.UndoObstacle };
        return result with { Preview = preview, HasPreviewGap = hasUntried || unseen is not null, Findings = findings };
    }

    /// <summary>A change whose offered undo fails its trial is still held to its rows.</summary>
    private async Task<RowPreview> RunTrialsAsync(PlannedStep change)
    {
        if (change.OfferedUndo is null)
            return await session.PreviewAsync(context.Statements, rehearsesUndo: change.Rollback is { Automatic: true });
        try
        {
            return await session.PreviewAsync(context.Statements, rehearsesUndo: true);
        }
        catch (Exception error) when (MayConcernOnlyUndo(error, change))
        {
            var preview = await session.PreviewAsync(context.Statements, rehearsesUndo: false);
            return preview with { UndoObstacle = UnsavedRowRunner.Describe(error)!.Reason };
        }
    }

    /// <summary>A change that is too large is counted instead, unless its author has asked for its rows.</summary>
    private static bool MayConcernOnlyUndo(Exception error, PlannedStep change) => error is RowChangeException refusal
        ? !refusal.ExceedsMaxRows && (!refusal.IsTooLarge || change.Preview is not null)
        : SqlErrorReporter.IsMissingPrivilege(error);

    /// <summary>A repeated preview keeps the approved digest if only time has passed. A stored approval can cover computed values too.</summary>
    private string ComputeDigest(string text, RowPreview preview)
    {
        if (_step.IsPreview && UnsavedRowRunner.FindApprovedDigest(_step)?.Split(';')[0] is { } approved)
        {
            if (IsApproved(approved, text, preview.Times) || IsApproved(approved, text, preview.CreateExactTimes()))
                return approved;
        }

        return _reporter.ComputeHash(text + preview.Times.Effect) + preview.Times.FormatStamp(_reporter.ComputeHash);
    }

    private bool IsApproved(string digest, string text, GeneratedTimes times)
    {
        var hash = _reporter.ComputeHash(text + times.Effect);
        return digest.StartsWith(hash, StringComparison.Ordinal) && (digest == hash + times.FormatStamp(_reporter.ComputeHash)
            || times.FollowsStamp(digest[hash.Length..], _reporter.ComputeHash));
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
        await WriteResultsAsync(saved);
        var result = await context.CompleteAsync(FormatOutput(saved, exemptions));
        if (result.Outcome == StepOutcome.Failed && HasPlainOutput && HasMatchedNoRows(saved))
            result = RowFailures.MarkUnchanged(result);
        return _step.Planned!.OfferedUndo is null ? result : result with { Findings = CreateFindings(saved.Changes) };
    }

    private bool HasMatchedNoRows(SavedRows saved) => saved.Changes.Count == 0 && session.StatementResults.All(each => each.ChangedRows is null or 0);

    private string FormatOutput(SavedRows saved, UndoExemptions exemptions)
    {
        if (HasPlainOutput)
            return string.Concat(session.StatementResults.Select(result => result.Summarize() + "\n"));
        var total = RowChangeReporter.FormatCount(saved.Changes.Sum(change => change.Rows.Count));
        var warnings = string.Concat(exemptions.FormatWarnings().Select(warning => warning + "\n"));
        return $"{total} changed\n{RowChangeReporter.FormatCounts(saved.Changes)}{warnings}";
    }

    private ChangeFindings CreateFindings(IReadOnlyCollection<TableChange> changes)
    {
        if (changes.Count == 0)
            return new();
        var loss = UndoObstacle ?? UnseenCascadeFormatter.Describe(UnseenCascadeFormatter.ListTables(changes));
        return new() { HasSaved = _savedPosition is not null, Loss = loss };
    }

    private async Task<bool> VerifyAndSaveAsync(SavedRows saved)
    {
        var isHeld = _step.Planned!.Preview is not null || _step.ApprovedPreview is not null;
        if (isHeld && (_step.ApprovedPreview as RowPreview)?.Matches(saved.Changes) != true)
            return false;
        CheckRowLimit(saved.Changes);
        if (!UnsavedRowRunner.MayRunUnsaved(_step))
            CheckUnseenCascades(saved.Changes);
        if (_step.SavedObjects is { } store && saved.Changes.Count > 0 && UndoObstacle is null)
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
        }
        catch (OrchestratorClientException error)
        {
            await context.Invocation.Pump.WriteStatusAsync($"cannot store the result: {error.Message}\n");
        }
    }

    private async Task WriteResultsAsync(SavedRows saved)
    {
        try
        {
            foreach (var result in session.StatementResults)
            {
                await _reporter.WriteQueryResultsAsync(result.Table is { } table ? [table] : []);
                context.Results.EndStatement(result.ChangedRows);
            }

            if (await _reporter.TryWriteRowsAsync(saved.Changes, []))
                await _reporter.WriteQueryResultsAsync(session.QueryResults);
        }
        catch (OrchestratorClientException error)
        {
            // An output must not be taken from a part of its column.
            context.Results.MarkTruncated();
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
