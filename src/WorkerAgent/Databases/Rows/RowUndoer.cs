namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>What an undo did in its transaction.</summary>
/// <param name="Changes">The rows that it changed, with the values that triggers set masked.</param>
/// <param name="Conflicts">What others did to the saved rows since, and the rows that they made depend on them.</param>
internal sealed record RowUndo(List<TableChange> Changes, List<TableChange> Conflicts, UndoExemptions Exemptions);

/// <summary>
/// Reverses a saved change in an open transaction, whether or not there are conflicts. The undo fires triggers and cascades too, so it is
/// captured, and repaired until the rows are as intended.
/// </summary>
internal sealed class RowUndoer(RowCapture capture, SavedRows saved)
{
    private const int MaxRepairs = 5;

    private readonly UndoExemptions _exemptions = saved.Exemptions.Copy();
    private Dictionary<string, TableChange> _plan = [];

    /// <summary>Changes to other rows that follow from a foreign key. They cannot be repaired, so they are conflicts.</summary>
    private List<TableChange> _sideEffects = [];

    internal async Task<RowUndo> UndoAsync()
    {
        var matches = await SavedRowMatcher.MatchAsync(capture.Transaction.Writer, capture.Transaction.Tables, saved);
        if (matches.TrueForAll(match => match.IsOriginal))
            return new([], [], _exemptions);

        _plan = matches.ToDictionary(match => match.Edits.Table.Name, match => match.Edits);
        await capture.SetCheckpointAsync();
        await WriteAsync([.. _plan.Values.Where(edit => !MayBeHistory(edit))]);
        var others = (await capture.ListChangesAsync()).ConvertAll(SelectUnplannedRows);
        if (others.Exists(change => change.Rows.Any(row => IsCascade(change.Table, row))))
            _sideEffects = others;
        await RepairAsync();

        var dependents = _sideEffects.Select(change => change with
        {
            Rows = [.. change.Rows.Where(row => IsCascade(change.Table, row)).Select(row => new RowChange(null, row.Old))],
        });
        var conflicts = matches.Select(match => match.Conflicts).Concat(dependents);
        return new(DescribeChanges(), [.. conflicts.Where(change => change.Rows.Count > 0)], _exemptions);
    }

    private static bool IsCascade(RowTable table, RowChange row) =>
        row.New is null || (row.IsUpdate && table.FindPositions(table.ForeignKeys.SelectMany(key => key.Columns)).Any(row.HasChanged));

    /// <summary>Returns whether triggers only inserted into the table, and its rows could stay without violating a foreign key.</summary>
    private bool MayBeHistory(TableChange edit) => edit.IsIndirect && edit.Deleted == edit.Rows.Count
        && !edit.Table.ForeignKeys.Any(key => _plan.Values.Any(parent => parent.Table.Root == key.Parent && parent.Deleted > 0));

    private bool IsHistory(RowTable table) => _exemptions.HistoryTables.Contains(table.Root);

    private TableChange SelectUnplannedRows(TableChange change)
    {
        var planned = (_plan.GetValueOrDefault(change.Table.Name)?.Rows ?? []).Select(row => row.OldId).ToHashSet();
        return change with { Rows = [.. change.Rows.Where(row => row.OldId is not null && !planned.Contains(row.OldId))] };
    }

    private async Task WriteAsync(List<TableChange> edits)
    {
        if (RowEditBuilder.Build(edits) is not { } statement)
            return;
        // Triggers must see their usual time zone. Saved times have an offset.
        await capture.Transaction.Writer.ExecuteAsync("SET LOCAL TimeZone TO DEFAULT");
        await capture.Transaction.Writer.ExecuteAsync(statement.Text, statement.Values);
        await capture.CollectAsync(edits.SelectMany(edit => edit.Rows.SelectMany(row => row.Sides), (edit, row) => (edit.Table, row)));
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

    private List<TableChange> ListRepairs()
    {
        var tables = _plan.Values.Select(edit => edit.Table).Concat(capture.Trackers.Values.Select(tracker => tracker.Table))
            .DistinctBy(table => table.Name).ToList();
        foreach (var table in tables)
        {
            var isAppended = capture.Trackers.GetValueOrDefault(table.Name) is { Removed.Count: 0, Written.Count: > 0 };
            if ((isAppended || (!table.CanDelete && _plan.ContainsKey(table.Name)))
                && _plan.Values.Where(edit => edit.Table.Root == table.Root).All(MayBeHistory))
                _exemptions.HistoryTables.Add(table.Root);
        }

        return [.. tables.Where(table => !IsHistory(table)).Select(CompareWithPlan).Where(repair => repair.Rows.Count > 0)];
    }

    /// <summary>Returns the edits that would bring planned rows to their targets, and every other row back to what it was.</summary>
    private TableChange CompareWithPlan(RowTable table)
    {
        var planned = _plan.Values.Concat(_sideEffects).Where(edit => edit.Table.Name == table.Name).SelectMany(edit => edit.Rows).ToList();
        var tracker = capture.Trackers.GetValueOrDefault(table.Name);
        var removed = tracker?.Removed ?? [];
        var actual = planned.Where(row => row.Old is not null).Select(row => new RowVersion(row.OldId!, row.Old!))
            .ExceptBy(removed.Select(version => version.Id), version => version.Id).Concat(tracker?.Written ?? []);
        var intended = removed.ExceptBy(planned.Select(row => row.OldId), version => version.Id).Select(version => version.Values)
            .Concat(planned.Select(row => row.New).OfType<string?[]>());
        var replacements = actual.Select(version => new RowChange(version.Values, null) { OldId = version.Id })
            .Concat(intended.Select(values => new RowChange(null, values)));
        var differences = RowChange.Pair(replacements, _exemptions.ListRestoredColumns(table)).FindAll(row => !row.IsUpdate);
        return new(table, table.Key.Length == 0 ? differences : RowChange.Pair(differences, table.FindPositions(table.Key)));
    }

    /// <summary>Describes the undo without the values that would differ if it were repeated.</summary>
    private List<TableChange> DescribeChanges()
    {
        var sideEffects = _sideEffects.Select(change => change with
        {
            Rows = [.. change.Rows.Select(row => row with { New = Mask(row.New, i => change.Table.Columns[i].IsTime && row.HasChanged(i)) })],
        });
        var changes = _plan.Values.Where(edit => !IsHistory(edit.Table)).Concat(sideEffects).GroupBy(edit => edit.Table.Name).Select(group =>
        {
            var table = group.First().Table;
            var exempt = table.Positions.Where(column => _exemptions.TriggerColumns.Contains(UndoExemptions.FormatColumn(table, column))).ToList();
            var rows = group.SelectMany(edit => edit.Rows)
                .Select(row => new RowChange(Mask(row.Old, exempt.Contains), Mask(row.New, exempt.Contains)));
            return new TableChange(table, [.. rows.Where(row => !row.IsEmpty)]);
        });
        return [.. changes.Where(change => change.Rows.Count > 0)];

        static string?[]? Mask(string?[]? row, Func<int, bool> isMasked) =>
            row?.Select((value, column) => isMasked(column) ? RowChange.Generated : value).ToArray();
    }
}
