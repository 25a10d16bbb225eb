namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Finds the values that the server generates, such as times and IDs, by comparing two executions of a change.</summary>
internal static class GeneratedValueMasker
{
    /// <summary>
    /// Replaces each new value that the other execution did not write to the same column. This applies only to times, UUIDs, columns with a
    /// generating default, copies of those values, and rows that triggers insert. Any other difference remains, and fails the comparison.
    /// A time keeps its value after the placeholder.
    /// </summary>
    internal static List<TableChange> Mask(IEnumerable<TableChange> changes, IEnumerable<TableChange> other)
    {
        var repeated = ListNewCells(other).Select(cell => (cell.Change.Table.Name, cell.Column, cell.Value)).ToHashSet();
        var masked = changes
            .Select(change => change with { Rows = [.. change.Rows.Select(row => row with { New = row.New?.ToArray() })] }).ToList();
        var differing = ListNewCells(masked).Where(cell => !repeated.Contains((cell.Change.Table.Name, cell.Column, cell.Value))).ToList();
        var generated = differing.Where(CanBeGenerated).Select(cell => cell.Value).ToHashSet();
        foreach (var cell in differing.Where(cell => generated.Contains(cell.Value)))
            cell.Row.New![cell.Column] = RowChange.Generated + (cell.Definition.IsTime ? cell.Value : "");
        return masked;
    }

    /// <summary>Returns whether the change writes times that are rounded, so that two executions in a row could get the same one.</summary>
    internal static bool HasRoundedTimes(IEnumerable<TableChange> changes) => changes.GroupBy(change => change.Clock).Any(group =>
    {
        var clockTexts = FormatClock(group.Key);
        return ListNewCells(group).Any(cell => cell.Definition.IsTime ? IsRounded(cell) : QuotesClock(cell, clockTexts));
    });

    private static bool IsRounded(Cell cell) => cell.Definition.Type.AsSpan().ContainsAny('0', '1', '2') || IsTruncated(cell);

    private static bool QuotesClock(Cell cell, List<string> clockTexts) =>
        !cell.IsInsertedIndirectly && clockTexts.Exists(text => cell.Value.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns how a text or number could contain the clock's second: as <c>:MM:SS</c> or as Unix time.</summary>
    private static List<string> FormatClock(ExecutionClock clock)
    {
        var start = new DateTimeOffset(clock.Start, TimeSpan.Zero);
        var zone = TimeSpan.FromTicks(clock.ZoneOffset);
        return new[] { start, start.AddSeconds(1) }
            .SelectMany(time => new FormattableString[] { $":{time + zone:mm:ss}", $"{time.ToUnixTimeSeconds()}" })
            .Select(FormattableString.Invariant).ToList();
    }

    /// <summary>Returns whether a time could be the clock's, truncated to seconds and moved by whole minutes.</summary>
    private static bool IsTruncated(Cell cell)
    {
        var second = cell.Change.Clock.Start / TimeSpan.TicksPerSecond * TimeSpan.TicksPerSecond;
        var distance = (GeneratedTimes.ParseTicks(cell.Value) - second) % TimeSpan.TicksPerMinute;
        return distance is 0 or TimeSpan.TicksPerSecond or TimeSpan.TicksPerSecond - TimeSpan.TicksPerMinute;
    }

    private static bool CanBeGenerated(Cell cell) => cell.IsInsertedIndirectly
        || cell.Definition is { IsTime: true } or { HasGenerator: true } or { Type: "uuid" };

    internal static IEnumerable<Cell> ListNewCells(IEnumerable<TableChange> changes) =>
        from change in changes
        from row in change.Rows
        from column in change.Table.Positions
        where row.New?[column] is not null && row.HasChanged(column)
        select new Cell(change, row, column, row.New![column]!);

    internal readonly record struct Cell(TableChange Change, RowChange Row, int Column, string Value)
    {
        internal RowColumn Definition => Change.Table.Columns[Column];

        internal bool IsInsertedIndirectly => Row is { IsDerived: true, Old: null };
    }
}
