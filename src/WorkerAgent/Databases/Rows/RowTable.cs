namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <param name="Type">The type as SQL.</param>
/// <param name="IsComputed">Whether the server derives the value from other columns, so that it cannot be written.</param>
/// <param name="HasGenerator">Whether it is an identity, or its default calls a function.</param>
internal sealed record RowColumn(string Name, string Type, bool IsTime, bool IsComputed, bool HasGenerator)
{
    internal string QuotedName => RowText.QuoteName(Name);
}

/// <param name="Parent">The referenced table or partition.</param>
internal sealed record RowForeignKey(string Parent, string[] Columns, string[] ParentColumns);

/// <summary>The definition of a table or partition.</summary>
/// <param name="Name">The name with its schema, as SQL.</param>
/// <param name="Root">The partitioned table that it belongs to, or else its own name.</param>
/// <param name="Key">The columns that identify a row. Empty if there are none.</param>
internal sealed record RowTable(string Name, string Root, RowColumn[] Columns, string[] Key, RowForeignKey[] ForeignKeys)
{
    public long Pages { get; init; }

    public bool HasRowSecurity { get; init; }

    public bool CanDelete { get; init; }

    internal IEnumerable<int> Positions => Enumerable.Range(0, Columns.Length);

    /// <summary>Returns a name without its schema and quotes.</summary>
    internal static string RemoveSchema(string name)
    {
        var dot = Enumerable.Range(0, name.Length).First(index => name[index] == '.' && name.AsSpan(0, index).Count('"') % 2 == 0);
        return name[(dot + 1)..] is ['"', .. var quoted, '"'] ? quoted.Replace("\"\"", "\"", StringComparison.Ordinal) : name[(dot + 1)..];
    }

    internal static void CheckDefinition(RowTable table, RowTable saved)
    {
        if (!table.Columns.Select(column => column.Name).SequenceEqual(saved.Columns.Select(column => column.Name))
            || !table.Key.SequenceEqual(saved.Key))
            throw new RowChangeException($"the columns or the key of {table.Name} have changed, so its rows cannot be restored automatically");
        if (table.Root != saved.Root)
            throw new RowChangeException($"{table.Name} was attached or detached as a partition, so its rows cannot be restored automatically");
        foreach (var (column, old) in table.Columns.Zip(saved.Columns))
        {
            if (column.Type != old.Type)
                throw new RowChangeException(
                    $"the type of {table.Name}.{column.Name} has changed from {old.Type} to {column.Type}, so its rows cannot be restored automatically");
        }
    }

    internal string FormatKey(string?[] row) => RowChange.Format(row, FindPositions(Key));

    internal int[] FindPositions(IEnumerable<string> names) => [.. names.Select(name => Array.FindIndex(Columns, column => column.Name == name))];
}
