namespace Cavra.Actors.Cli.Terminal;

/// <summary>
/// Lays out a table with one line per row. To fit a width, it shortens text that has several words and then hides columns. It never cuts
/// a single word such as an ID, except in a column that is marked as free text.
/// </summary>
internal sealed class TableLayout
{
    private const int Gap = 2;

    // Wide enough for every state name, such as "waiting for approval".
    private const int MinPhraseWidth = 20;
    private const int MinFreeTextWidth = 16;

    // An optional column is shown only if it leaves this much room for each text column.
    private const int PreferredTextWidth = 36;
    private readonly List<Column> _columns;

    /// <param name="cells">The escaped text of each column's cells.</param>
    /// <param name="maxWidth">The width to fit, or null to show everything.</param>
    internal TableLayout(IReadOnlyList<TableColumnLayout> definitions, IReadOnlyList<string[]> cells, int? maxWidth)
    {
        _columns = [.. definitions.Select((definition, index) => new Column(definition, cells[index], isFirst: index == 0))];
        if (maxWidth is not { } width) return;
        _columns.RemoveAll(c => !c.IsFirst && Array.TrueForAll(c.Cells, cell => cell.Length == 0));
        while (GetTotalWidth(c => Math.Max(c.MinWidth, Math.Min(c.Width, PreferredTextWidth))) > width
            && _columns.FindLast(c => c.Definition.IsOptional) is { } optional) _columns.Remove(optional);
        while (GetTotalWidth(c => c.MinWidth) > width && _columns.FindLast(c => !c.IsEssential) is { } last)
        {
            _columns.Remove(last);
            HidesDetails = true;
        }
        while (GetTotalWidth(c => c.Width) > width && _columns.Where(c => c.Width > c.MinWidth).MaxBy(c => c.Width) is { } widest)
        {
            var excess = GetTotalWidth(c => c.Width) - width;
            widest.Width = Math.Max(widest.MinWidth, Math.Min(widest.Width - (excess > width ? widest.Width / 2 : 1), width));
            HidesDetails |= widest.Definition is { IsFreeText: false, IsWrapped: false };
        }
    }

    /// <summary>Whether something other than optional columns and the ends of free text was left out.</summary>
    internal bool HidesDetails { get; }

    internal string FormatHeading() => JoinCells(_columns.Select(c => c.Definition.Heading));

    /// <summary>Returns a row's line, followed by the continuation lines of any wrapped columns.</summary>
    internal IEnumerable<string> FormatRow(int row)
    {
        var cells = _columns.ConvertAll(c => c.GetLines(row));
        return Enumerable.Range(0, cells.Max(lines => lines.Count)).Select(n => JoinCells(cells.Select(lines => lines.ElementAtOrDefault(n) ?? "")));
    }

    private int GetTotalWidth(Func<Column, int> getWidth) => _columns.Sum(getWidth) + (Gap * (_columns.Count - 1));

    private string JoinCells(IEnumerable<string> cells) => string.Concat(
        cells.Zip(_columns, (text, column) => text + new string(' ', Math.Max(0, column.Width - Measure(text)) + Gap))).TrimEnd(' ');

    private static int Measure(string text) => TerminalLineWrapper.GetDisplayWidth(text);

    private sealed class Column
    {
        internal Column(TableColumnLayout definition, string[] cells, bool isFirst)
        {
            (Definition, Cells, IsFirst) = (definition, cells, isFirst);
            Width = Math.Max(Measure(definition.Heading), cells.Max(Measure));
            var minCellWidth = definition.IsFreeText ? MinFreeTextWidth
                : isFirst || definition.IsOptional ? Width
                : definition.IsWrapped ? MinPhraseWidth
                : Math.Max(MinPhraseWidth, cells.Max(cell => Measure(cell.Split(' ')[0])) + 2);
            MinWidth = Math.Min(Width, Math.Max(Measure(definition.Heading), minCellWidth));
        }

        internal TableColumnLayout Definition { get; }

        internal string[] Cells { get; }

        internal bool IsFirst { get; }

        internal bool IsEssential => IsFirst || Definition.IsWrapped || Definition.Heading is "STATE" or "PROBLEM" or "ERROR";

        internal int MinWidth { get; }

        internal int Width { get; set; }

        internal List<string> GetLines(int row)
        {
            var text = Cells[row];
            if (Measure(text) <= Width) return [text];
            if (Definition.IsWrapped) return [.. TerminalLineWrapper.WrapLine(text, Width)];
            // The space before the ellipsis shows that the last word is complete.
            return [Definition.IsFreeText ? TerminalLineWrapper.Truncate(text, Width) : TerminalLineWrapper.WrapLine(text, Width - 2).First() + " …"];
        }
    }
}
