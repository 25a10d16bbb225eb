using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <param name="IsStamped">Whether the server sets it to the present time in each changed row.</param>
internal sealed record MySqlColumn(string Name, MySqlValueCodec Codec, bool IsAutoIncrement, bool IsStamped, bool IsInvisible)
{
    /// <summary>Whether its default advances a MariaDB sequence.</summary>
    internal bool HasSequence { get; init; }

    internal string QuotedName => MySqlTable.Quote(Name);
}

/// <summary>A foreign key that changes the rows of another table when a referenced row is deleted or updated.</summary>
/// <param name="Child">The referencing table, as SQL.</param>
/// <param name="Referenced">The positions of the referenced columns.</param>
internal sealed record MySqlCascade(string Child, string[] ChildColumns, int[] Referenced, bool OnDelete, bool OnUpdate);

/// <summary>An InnoDB table with a primary key.</summary>
/// <param name="Definition">What is shown and saved.</param>
/// <param name="UniqueKeys">The positions of the columns in each unique key.</param>
internal sealed record MySqlTable(string QuotedName, RowTable Definition, MySqlColumn[] Columns, List<int[]> UniqueKeys, List<MySqlCascade> Cascades)
{
    internal string Name => Definition.Name;

    /// <summary>Whether <see cref="Cascades"/> has only the keys of the tables on which the user has privileges.</summary>
    internal bool MayHaveHiddenCascades { get; init; }

    internal int[] IndexedColumns { get; init; } = [];

    internal int[] Key { get; } = Definition.FindPositions(Definition.Key);

    internal int[] WritableColumns { get; } = [.. Definition.Positions.Where(column => !Definition.Columns[column].IsComputed)];

    /// <summary>The position of the <c>AUTO_INCREMENT</c> column, or -1.</summary>
    internal int Counter => Array.FindIndex(Columns, column => column.IsAutoIncrement);

    internal static string Quote(string name) => $"`{name.Replace("`", "``", StringComparison.Ordinal)}`";

    /// <summary>Formats a name in the way that <see cref="RowTable.RemoveSchema"/> reads.</summary>
    internal static string FormatName(string schema, string table) => string.Join('.', new[] { schema, table }
        .Select(name => name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') ? name : RowText.QuoteName(name)));

    internal static (string Schema, string Table) ParseName(string name)
    {
        var table = RowTable.RemoveSchema(name);
        var schema = name[..^(FormatName("", table).Length)];
        return (RowTable.RemoveSchema("." + schema), table);
    }

    internal int FindColumn(string name) => Array.FindIndex(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns a condition for the rows that have the same values as one of the given rows in these columns.</summary>
    /// <param name="names">The names to compare, if they are those of another table.</param>
    internal string FormatMatch(int[] columns, IEnumerable<string?[]> rows, string[]? names = null)
    {
        names ??= Array.ConvertAll(columns, column => Columns[column].Name);
        var literals = rows.Where(row => columns.All(column => row[column] is not null)).DistinctBy(row => RowChange.Format(row, columns))
            .Select(row => Array.ConvertAll(columns, column => Columns[column].Codec.FormatLiteral(row[column]))).ToList();
        if (literals.Count == 0)
            return "FALSE";
        if (columns.Length == 1)
            return $"{Quote(names[0])} IN ({string.Join(", ", literals.Select(values => values[0]))})";
        return string.Join(" OR ", literals.Select(values => $"({string.Join(" AND ", names.Zip(values, (name, value) => $"{Quote(name)} = {value}"))})"));
    }
}
