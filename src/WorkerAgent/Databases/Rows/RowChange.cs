namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>One version of a row.</summary>
/// <param name="Id">Its physical location (<c>ctid</c>), which is valid only during the transaction.</param>
internal sealed record RowVersion(string Id, string?[] Values);

/// <summary>A row's values before and after a change. One side is null for an inserted or deleted row.</summary>
internal sealed record RowChange(string?[]? Old, string?[]? New)
{
    /// <summary>The placeholder for a generated value. PostgreSQL's text cannot contain this character.</summary>
    internal const string Generated = "\0";

    /// <summary>The location of the old version.</summary>
    internal string? OldId { get; init; }

    /// <summary>Whether a trigger or function made the change. Changes by a statement or its foreign keys are direct.</summary>
    public bool IsDerived { get; init; }

    /// <summary>Whether this edit of an undo replaces a value that was written after the saved change.</summary>
    internal bool IsOverwriting { get; init; }

    /// <summary>Whether a trigger or function wrote the new values, which can depend on what others have written.</summary>
    internal bool IsComputed => IsDerived && New is not null;

    internal bool IsUpdate => Old is not null && New is not null;

    internal bool IsEmpty => Old.AsSpan().SequenceEqual(New) && (Old is null) == (New is null);

    internal IEnumerable<string?[]> Sides => new[] { Old, New }.OfType<string?[]>();

    /// <summary>Returns whether a value starts with the placeholder, which a sample can follow.</summary>
    internal static bool IsGenerated(string? value) => value is ['\0', ..];

    /// <summary>Returns a text that is equal for two rows exactly if these columns are.</summary>
    internal static string Format(string?[]? row, IEnumerable<int> columns) =>
        row is null ? "-" : RowText.FormatArray(columns.Select(column => row[column]));

    /// <summary>Does the same for two sets of rows in any order.</summary>
    internal static string FormatAll(IEnumerable<string?[]?> rows, int[] columns) =>
        string.Concat(rows.OfType<string?[]>().Select(row => Format(row, columns)).Order(StringComparer.Ordinal));

    internal bool HasChanged(int column) => !IsUpdate || Old![column] != New![column];

    /// <summary>Turns a deletion and an insertion with the same values in these columns into an update.</summary>
    internal static List<RowChange> Pair(IEnumerable<RowChange> changes, int[] columns)
    {
        var paired = new List<RowChange>();
        foreach (var group in changes.GroupBy(change => Format(change.Old ?? change.New, columns)))
        {
            var inserted = new Queue<RowChange>(group.Where(change => change.Old is null));
            foreach (var change in group.Where(change => change.Old is not null))
                paired.Add(change.New is null && inserted.TryDequeue(out var match) ? change with { New = match.New } : change);
            paired.AddRange(inserted);
        }

        return paired;
    }
}
