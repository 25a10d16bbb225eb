using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>
/// Learns what triggers do when the direct rows are reversed, and notes it in the exemptions. In a rehearsal nobody else has written since the
/// change, so every remaining difference comes from a trigger.
/// </summary>
/// <param name="effects">What the undo has changed so far.</param>
internal sealed class TriggerEffectClassifier(UndoPlan plan, List<TableChange> effects, UndoExemptions exemptions, bool isRehearsal)
{
    /// <summary>Returns whether triggers have left differences that Cavra must reverse, because they fire in only one direction.</summary>
    internal bool NeedsRepair(RowTable table)
    {
        var differences = ListDifferences(table);
        if (differences.Count == 0 || exemptions.HistoryTables.Contains(table.Root))
            return false;
        var edits = plan.ListEdits(table).FindAll(row => row.IsDerived);
        var written = TableChange.ListRows(effects, table);
        var hasLostRows = edits.Exists(row => row.Old is null);
        if (differences.Exists(row => row.New is null) && !hasLostRows)
        {
            NoteAddedRows(table);
            return false;
        }

        // Outside a rehearsal, a difference in a recomputed table can come from other people's rows.
        if (!isRehearsal && edits.Count > 0 && written.Count > 0 && !hasLostRows)
            return false;
        if (AreRecreated(table, differences))
            return false;
        if (differences.Exists(row => row.New is null) || (table.Key.Length == 0 && edits.Exists(row => row.New is null)))
            throw RowChangeException.ForTriggerRows(table);
        ExemptRecomputedColumns(table, differences, written);
        return ListDifferences(table).Count > 0;
    }

    /// <summary>Returns whether triggers have replaced rows with equal ones, apart from new IDs and times.</summary>
    private static bool AreRecreated(RowTable table, List<RowChange> differences)
    {
        var columns = table.Positions.Where(column => table.Columns[column] is { HasGenerator: false, IsTime: false }).ToArray();
        var actual = RowChange.FormatAll(differences.Select(row => row.Old), columns);
        return !differences.Exists(row => row.IsUpdate) && actual == RowChange.FormatAll(differences.Select(row => row.New), columns);
    }

    private List<RowChange> ListDifferences(RowTable table) => plan.Compare(table).FindAll(row => row.IsDerived);

    private void NoteAddedRows(RowTable table)
    {
        var edits = plan.Edits.Where(edit => edit.Table.Root == table.Root).SelectMany(edit => edit.Rows);
        var isAppendOnly = edits.All(row => row is { IsDerived: true, New: null })
            && TableChange.ListRows(effects, table).TrueForAll(row => row.Old is null);
        var tables = isAppendOnly ? exemptions.HistoryTables : exemptions.GrowingTables;
        tables.Add(table.Root);
    }

    /// <summary>Exempts times that the undo's triggers set, and values that triggers set in both directions, such as a revision.</summary>
    private void ExemptRecomputedColumns(RowTable table, List<RowChange> differences, List<RowChange> written)
    {
        var edits = plan.ListEdits(table);
        foreach (var column in table.Positions.Where(column => differences.Exists(row => row.IsUpdate && row.HasChanged(column))))
        {
            var changed = edits.FindAll(row => row.HasChanged(column));
            var rewritten = written.Where(row => row.HasChanged(column)).Select(row => row.OldId).ToHashSet();
            var isRecomputed = changed.TrueForAll(row => row is { IsDerived: true, IsUpdate: true } && rewritten.Contains(row.OldId));
            if (isRecomputed && rewritten.Count > 0 && (changed.Count > 0 || table.Columns[column].IsTime))
                exemptions.TriggerColumns.Add(UndoExemptions.FormatColumn(table, column));
        }
    }
}
