using System.Data.Common;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Restores saved rows, for a step's rollback or for the undo of a finished run. It restores all of them or none.</summary>
internal sealed class RowRestorer(DatabaseStepContext context, IRowSession session) : IChangeRestorer<SavedRows>
{
    private readonly StepExecution _step = context.Invocation.Step;
    private readonly RowChangeReporter _reporter = new(context);

    public string ObjectsName => "rows";

    public SavedRows Deserialize(byte[] content) => SavedRows.Deserialize(content);

    public async Task<RestoreResult> RestoreAsync(ImmutableArray<SavedRows> changes, string? acceptedConflict, CancellationToken cancellationToken)
    {
        try
        {
            var (undos, outcome) = await session.UndoAsync(changes, found => ListConflicts(found) is [] || Describe(found) == acceptedConflict);
            if (outcome == CommitOutcome.Committed)
                return new(true, await ReportRestoredAsync(undos));
            if (outcome is not null)
                throw new TargetAccessException($"{RowFailures.FromOutcome(outcome).Detail}. Retry the rollback");
            await _reporter.TryWriteRowsAsync(ListChanges(undos), ListConflicts(undos));
            return new(false, $"not restored: {RowChangeReporter.FormatConflicts(ListConflicts(undos))}", Describe(undos));
        }
        catch (Exception error) when (error is DbException or RowChangeException or StepStartException)
        {
            throw new TargetAccessException(error is StepStartException ? error.Message : RowFailures.FromException(error, context.Results).Detail!);
        }
    }

    internal async Task<StepExecutionResult> PreviewRunUndoAsync(CancellationToken cancellationToken)
    {
        var records = new List<SavedRecord>();
        foreach (var store in _step.SavedObjects!.ForUndo(_step.Planned!.Undo!))
        {
            for (var position = long.MaxValue; await store.LoadPreviousAsync(position, cancellationToken) is { } found; position = found.Position)
                records.Add(new(store, found.Position, found.Content));
        }

        var (undos, _) = await session.UndoAsync(records.Select(record => Deserialize(record.Content)), _ => false);
        var conflicts = ListConflicts(undos);
        if (conflicts.Count > 0 && _step.Planned.Undo!.EarlierUndo is { } earlier)
            throw new RowChangeException($"{RowChangeReporter.FormatConflicts(conflicts)}. Restoring them could bring back what run {earlier} has undone");
        var warnings = undos.SelectMany(undo => undo.Exemptions.FormatWarnings()).Distinct().ToList();
        if (conflicts.Count > 0)
            warnings.Insert(0, $"Warning: {RowChangeReporter.FormatConflicts(conflicts)}. Approving restores anyway.");
        var changes = ListChanges(undos);
        var earlierTables = undos.SelectMany(undo => undo.Exemptions.UnseenCascadeTables ?? []);
        var unseen = UnseenCascadeFormatter.Describe([.. UnseenCascadeFormatter.ListTables(changes).Union(earlierTables, StringComparer.Ordinal)]);
        if (unseen is not null)
            warnings.Add(UnseenCascadeFormatter.FormatWarning(unseen, context.Database.Name));
        var computed = changes.Where(change => change.Rows.Any(row => row.IsDerived)).Select(change => change.Table.Root).Distinct();
        warnings.AddRange(computed.Select(table => $"Triggers compute values in {table} when the undo runs, so those can differ from this preview."));
        var result = await _reporter.CompletePreviewAsync(changes, conflicts, warnings, text => _reporter.ComputeHash(text + FormatEffect(undos)));
        if (changes.Count + conflicts.Count == 0)
            result = result with { Findings = UndoFindings.NothingToRestore };
        return result with { Preview = new UndoPreview(records, Describe(undos)), HasPreviewGap = computed.Any() || unseen is not null };
    }

    internal async Task<StepExecutionResult> UndoRunAsync()
    {
        var preview = (UndoPreview)_step.ApprovedPreview!;
        var (undos, outcome) = await session.UndoAsync(
            preview.Records.Select(record => Deserialize(record.Content)), found => Describe(found) == preview.Description);
        if (outcome != CommitOutcome.Committed)
            return RowFailures.FromOutcome(outcome);
        var result = await context.CompleteAsync(await ReportRestoredAsync(undos) + "\n");
        foreach (var record in preview.Records)
            await record.Store.RemoveAsync(record.Position, CancellationToken.None);
        return result;
    }

    private static List<TableChange> ListChanges(List<RowUndo> undos) => [.. undos.SelectMany(undo => undo.Changes)];

    private static List<TableChange> ListConflicts(List<RowUndo> undos) => [.. undos.SelectMany(undo => undo.Conflicts)];

    /// <summary>Omits what triggers compute, or a busy total would invalidate every approval.</summary>
    private static string FormatEffect(List<RowUndo> undos) =>
        TableChange.FormatEffect(ListChanges(undos).Select(change => change.Filter(row => !row.IsDerived)));

    /// <summary>Identifies what an undo overwrites, without values.</summary>
    private string Describe(List<RowUndo> undos)
    {
        var hash = _reporter.ComputeHash(RowChangeReporter.FormatConflicts(ListConflicts(undos)) + FormatEffect(undos));
        return RowChangeReporter.FormatCounts(ListChanges(undos))
            + $"To see the values (hash {hash[..16]}), run 'cavra run result {_step.SavedObjects!.Session} --step {_step.Planned!.Number} --rollback'.\n";
    }

    private async Task<string> ReportRestoredAsync(List<RowUndo> undos)
    {
        foreach (var undo in undos)
            await _reporter.ReportEvidenceAsync(undo.Changes, undo.Exemptions);
        var lines = RowChangeReporter.ListResults(ListChanges(undos));
        return string.Join('\n', lines.DefaultIfEmpty("nothing to restore: the change is not in effect"));
    }

    private sealed record SavedRecord(SavedObjectClient Store, long Position, byte[] Content);

    private sealed record UndoPreview(List<SavedRecord> Records, string Description) : IChangePreview;
}
