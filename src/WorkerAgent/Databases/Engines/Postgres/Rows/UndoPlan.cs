using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>The edits that would reverse every saved row, and how far the transaction's rows are from that.</summary>
internal sealed class UndoPlan(RowCapture capture, List<TableChange> edits, UndoExemptions exemptions)
{
    internal List<TableChange> Edits => edits;

    /// <summary>The saved tables, and those that the undo has changed.</summary>
    internal List<RowTable> ListTables() =>
        [.. edits.Select(edit => edit.Table).Concat(capture.Trackers.Values.Select(tracker => tracker.Table)).DistinctBy(table => table.Name)];

    internal List<RowChange> ListEdits(RowTable table) => TableChange.ListRows(edits, table);

    /// <summary>Returns the edits that would bring planned rows to their targets, and every other row back to what it was.</summary>
    internal List<RowChange> Compare(RowTable table)
    {
        var planned = ListEdits(table);
        var tracker = capture.Trackers.GetValueOrDefault(table.Name);
        var removed = tracker?.Removed ?? [];
        var actual = planned.Where(row => row.Old is not null).Select(row => new RowVersion(row.OldId!, row.Old!))
            .ExceptBy(removed.Select(version => version.Id), version => version.Id).Concat(tracker?.Written ?? []);
        var intended = removed.ExceptBy(planned.Select(row => row.OldId), version => version.Id).Select(version => version.Values)
            .Concat(planned.Select(row => row.New).OfType<string?[]>());
        var replacements = actual.Select(version => new RowChange(version.Values, null) { OldId = version.Id })
            .Concat(intended.Select(values => new RowChange(null, values)));
        var differences = RowChange.Pair(replacements, exemptions.ListRestoredColumns(table)).FindAll(row => !row.IsUpdate);
        if (table.Key.Length == 0)
            differences = PairSimilarRows(table, differences);
        var isDirect = CreateMatcher(table, row => !row.IsDerived);
        return RowChange.Pair(differences, table.FindPositions(table.Key)).ConvertAll(row => row with { IsDerived = !isDirect(row) });
    }

    /// <summary>Returns a test for whether a change concerns the same row as one of the selected edits.</summary>
    internal Func<RowChange, bool> CreateMatcher(RowTable table, Func<RowChange, bool> isSelected)
    {
        var columns = table.Key.Length > 0 ? table.FindPositions(table.Key) : exemptions.ListRestoredColumns(table);
        var selected = ListEdits(table).Where(isSelected).SelectMany(row => row.Sides).Select(side => RowChange.Format(side, columns)).ToHashSet();
        return row => row.Sides.Any(side => selected.Contains(RowChange.Format(side, columns)));
    }

    /// <summary>Selects the rows outside the plan that the undo has deleted or detached from their parent.</summary>
    internal List<TableChange> SelectDependents(List<TableChange> effects) => effects.ConvertAll(change =>
    {
        var planned = ListEdits(change.Table).Select(row => row.OldId).ToHashSet();
        var references = change.Table.FindPositions(change.Table.ForeignKeys.SelectMany(key => key.Columns));
        return change.Filter(row => row.Old is not null && !planned.Contains(row.OldId) && (row.New is null || references.Any(row.HasChanged)));
    });

    /// <summary>Pairs rows by the columns that have kept their values. The result must not depend on the rows' physical order.</summary>
    private static List<RowChange> PairSimilarRows(RowTable table, List<RowChange> differences)
    {
        var stable = table.Positions.Where(column =>
            RowChange.FormatAll(differences.Select(row => row.Old), [column]) == RowChange.FormatAll(differences.Select(row => row.New), [column]));
        var ordered = differences.OrderBy(row => RowChange.Format(row.Old ?? row.New, table.Positions), StringComparer.Ordinal);
        return RowChange.Pair(ordered, [.. stable]);
    }
}
