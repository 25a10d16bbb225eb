using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>
/// Reverses the direct rows of a saved change in an open transaction, whether or not there are conflicts, and keeps what triggers compute from
/// that. It repairs only what triggers also failed to reverse in the rehearsal, and never deletes a row that a trigger added.
/// </summary>
internal sealed class RowUndoer(RowCapture capture, SavedRows saved, bool isRehearsal = false)
{
    private const int MaxRepairs = 5;

    private readonly UndoExemptions _exemptions = saved.Exemptions.Copy();
    private readonly RowConnection _writer = capture.Transaction.Writer;

    /// <summary>The tables whose derived rows are being repaired.</summary>
    private readonly HashSet<string> _repairing = [];

    private UndoPlan _plan = null!;

    internal async Task<RowUndo> UndoAsync()
    {
        var matches = await SavedRowMatcher.MatchAsync(_writer, capture.Transaction.Tables, saved);
        await MovedRowDetector.ThrowIfMovedAsync(_writer, matches, _exemptions);
        if (SavedRowMatcher.IsOriginal(matches))
            return new([], [], _exemptions);

        _plan = new(capture, matches.ConvertAll(match => match.Edits), _exemptions);
        await capture.SetCheckpointAsync();
        await WriteAsync(_plan.Edits.ConvertAll(edit => edit.Filter(row => !row.IsDerived)));
        var dependents = await AcceptDependentsAsync();
        await RepairAsync();
        // Deleted rows come first, because their triggers may restore the other tables.
        await RepairDerivedRowsAsync(table => _plan.ListEdits(table).Exists(row => row is { IsDerived: true, Old: null }));
        await RepairDerivedRowsAsync(_ => true);
        dependents.AddRange(await AcceptDependentsAsync());
        await CheckKeptRowsAsync();

        var added = dependents.Select(change => change with { Rows = [.. change.Rows.Select(row => new RowChange(null, row.Old))] });
        var conflicts = matches.Select(match => match.Conflicts).Concat(added).Where(change => change.Rows.Count > 0);
        return new(DescribeChanges(await capture.ListChangesAsync(), dependents), [.. conflicts], _exemptions);
    }

    private static string?[]? Mask(string?[]? row, Func<int, bool> isMasked) =>
        row?.Select((value, column) => isMasked(column) ? RowChange.Generated : value).ToArray();

    private bool IsRestored(RowTable table, RowChange row) => !row.IsDerived || (_repairing.Contains(table.Root) && row.New is not null);

    private async Task WriteAsync(List<TableChange> edits)
    {
        if (RowEditBuilder.Build(edits) is not { } statement)
            return;
        // Triggers must see their usual time zone. Saved times have an offset.
        await capture.Transaction.Writer.ExecuteAsync("SET LOCAL TimeZone TO DEFAULT");
        await capture.Transaction.Writer.ExecuteAsync(statement.Text, statement.Values);
        await capture.CollectAsync(edits.SelectMany(edit => edit.Rows.SelectMany(row => row.Sides), (edit, row) => (edit.Table, row)));
    }

    /// <summary>Adds cascades to other rows to the plan, and returns them. Throws if one deletes a row that a trigger added.</summary>
    private async Task<List<TableChange>> AcceptDependentsAsync()
    {
        var effects = await capture.ListChangesAsync();
        var dependents = _plan.SelectDependents(effects);
        var erased = RowOriginClassifier.ListCascades(effects).Select(pair => pair.Child).Where(row => row.New is null).ToHashSet();
        foreach (var change in effects)
        {
            var added = _plan.ListEdits(change.Table).Where(row => row is { IsDerived: true, New: null }).Select(row => row.OldId).ToHashSet();
            if (change.Rows.Any(row => erased.Contains(row) && added.Contains(row.OldId)))
                throw RowChangeException.ForTriggerRows(change.Table);
        }

        foreach (var table in dependents.Where(change => change.Rows.Any(erased.Contains)).Select(change => change.Table))
        {
            var triggers = await TriggerCatalog.ReadAsync(_writer, effects);
            if (_exemptions.HistoryTables.Contains(table.Root) || triggers.MayInsertInto(table.Root))
                throw RowChangeException.ForTriggerRows(table);
        }

        _plan.Edits.AddRange(dependents);
        return dependents;
    }

    private async Task RepairDerivedRowsAsync(Predicate<RowTable> isSelected)
    {
        var tables = _plan.ListTables().FindAll(isSelected);
        await ClassifyAsync(tables);
        foreach (var table in tables.Where(table => _exemptions.RepairedTables.Contains(table.Root)))
        {
            if (!_plan.ListEdits(table).Exists(row => row is { IsDerived: true, IsOverwriting: true, New: not null }))
                _repairing.Add(table.Root);
            else if (!HaveTriggersRenewedTimes(table, await capture.ListChangesAsync()))
                throw RowChangeException.ForComputedValues(table);
        }

        await RepairAsync();
    }

    /// <summary>
    /// Returns whether the rehearsal repaired only times that triggers have now set again, such as <c>updated_at</c>. It could not see that,
    /// because <c>now()</c> stays the same within its transaction.
    /// </summary>
    private bool HaveTriggersRenewedTimes(RowTable table, List<TableChange> effects)
    {
        if (saved.Exemptions.FindRepairedTimes(table) is not { } columns)
            return false;
        var renewed = TableChange.ListRows(effects, table).Where(row => row.IsUpdate && columns.TrueForAll(row.HasChanged));
        var renewedIds = renewed.Select(row => row.OldId).ToHashSet();
        return _plan.ListEdits(table).Where(row => row.IsDerived).All(row => row.IsUpdate && renewedIds.Contains(row.OldId));
    }

    private async Task ClassifyAsync(List<RowTable> tables)
    {
        if (saved.Exemptions.RepairedColumns is not null || tables.Count == 0)
            return;
        var classifier = new TriggerEffectClassifier(_plan, await capture.ListChangesAsync(), _exemptions, isRehearsal);
        _exemptions.RepairedTables.UnionWith(tables.Where(classifier.NeedsRepair).Select(table => table.Root));
    }

    /// <summary>A total must not be restored while the rows that it counts stay.</summary>
    private async Task CheckKeptRowsAsync()
    {
        if (_repairing.Count == 0)
            return;
        // The repairs have fired further triggers.
        await RepairDerivedRowsAsync(_ => true);
        var triggers = await TriggerCatalog.ReadAsync(_writer, _plan.Edits);
        foreach (var table in _plan.ListTables().Where(table => _repairing.Contains(table.Root)))
        {
            if (_exemptions.HistoryTables.Concat(_exemptions.GrowingTables).Any(log => triggers.MayComputeFrom(table.Root, log)))
                throw RowChangeException.ForComputedValues(table);
        }
    }

    private async Task RepairAsync()
    {
        for (var round = 0; ListRepairs() is [var first, ..] repairs; round++)
        {
            if (round == MaxRepairs)
                throw new RowChangeException($"a trigger, rule or policy prevents restoring the rows of {first.Table.Name}");
            await WriteAsync(repairs);
            foreach (var remaining in ListRepairs())
                ExemptTriggerColumns(remaining, repairs.Find(repair => repair.Table.Name == remaining.Table.Name), isRepeated: round > 1);
            repairs.ForEach(CheckRepair);
        }
    }

    /// <summary>Throws if a repair has replaced a value that a trigger may have computed from later changes.</summary>
    private void CheckRepair(TableChange repair)
    {
        var table = repair.Table;
        var isOverwriting = _plan.CreateMatcher(table, row => row.IsOverwriting);
        foreach (var column in _exemptions.ListRestoredColumns(table))
        {
            var rows = repair.Rows.Where(row => row.HasChanged(column)).ToList();
            if (rows.Count == 0)
                continue;
            var name = UndoExemptions.FormatColumn(table, column);
            var isExpected = table.Columns[column].IsTime || saved.Exemptions.RepairedColumns?.Contains(name) != false;
            if (!isExpected || rows.Any(isOverwriting))
                throw RowChangeException.ForComputedValues(table);
            _exemptions.RepairedColumns!.Add(name);
        }
    }

    /// <summary>Exempts the columns that were just written in vain, if they hold a time or count the writes.</summary>
    private void ExemptTriggerColumns(TableChange remaining, TableChange? attempted, bool isRepeated)
    {
        var table = remaining.Table;
        var key = table.FindPositions(table.Key);
        var attempts = (attempted?.Rows ?? []).Where(row => row.IsUpdate).ToLookup(row => RowChange.Format(row.Old, key));
        _exemptions.TriggerColumns.UnionWith(
            from row in remaining.Rows
            where row.IsUpdate
            from attempt in attempts[RowChange.Format(row.Old, key)]
            from column in table.Positions
            where row.HasChanged(column) && attempt.HasChanged(column) && !table.Columns[column].IsComputed
            where table.Columns[column].IsTime || (isRepeated && row.Old![column] != attempt.Old![column])
            select UndoExemptions.FormatColumn(table, column));
    }

    private List<TableChange> ListRepairs() =>
    [
        .. _plan.ListTables().Select(table => new TableChange(table, _plan.Compare(table).FindAll(row => IsRestored(table, row))))
            .Where(repair => repair.Rows.Count > 0),
    ];

    /// <summary>Describes the undo. Only the values of derived rows would differ if it were repeated.</summary>
    private List<TableChange> DescribeChanges(List<TableChange> effects, List<TableChange> dependents)
    {
        var cascaded = dependents.SelectMany(change => change.Rows).ToHashSet();
        var changes = new List<TableChange>();
        foreach (var table in _plan.ListTables().Where(table => !_exemptions.HistoryTables.Contains(table.Root)))
        {
            var exempt = table.Positions.Where(column => _exemptions.TriggerColumns.Contains(UndoExemptions.FormatColumn(table, column))).ToList();
            var isRestored = _plan.CreateMatcher(table, row => IsRestored(table, row));
            var restored = _plan.ListEdits(table).Where(row => IsRestored(table, row)).Select(row =>
                new RowChange(row.Old, Mask(row.New, column => table.Columns[column].IsTime && row.HasChanged(column) && cascaded.Contains(row))));
            var computed = TableChange.ListRows(effects, table).Where(row => !isRestored(row)).Select(row => row with { IsDerived = true });
            var rows = restored.Concat(computed)
                .Select(row => row with { Old = Mask(row.Old, exempt.Contains), New = Mask(row.New, exempt.Contains) });
            changes.Add(new(table, [.. rows.Where(row => !row.IsEmpty)]));
        }

        return changes.FindAll(change => change.Rows.Count > 0);
    }
}
