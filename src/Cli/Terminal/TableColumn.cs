namespace Cavra.Actors.Cli.Terminal;

/// <summary>A table column's heading and how it is laid out.</summary>
internal record TableColumnLayout(string Heading)
{
    /// <summary>Whether the column is hidden when the terminal has no room for it. The rightmost optional column is hidden first.</summary>
    internal bool IsOptional { get; init; }

    /// <summary>Whether the cells are prose or commands, which can be cut at any character.</summary>
    internal bool IsFreeText { get; init; }

    /// <summary>Whether long cells continue on the next line. Use it for explanations in reports, not for lists.</summary>
    internal bool IsWrapped { get; init; }
}

/// <summary>A table column with a function that returns the cell text for a row.</summary>
internal record TableColumn<TRow>(string Heading, Func<TRow, string> GetCellText) : TableColumnLayout(Heading);
