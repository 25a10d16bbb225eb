namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Thrown when a change cannot be previewed, committed or undone exactly. The message contains no row values.</summary>
internal sealed class RowChangeException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the rows could be restored, but are too many or too large to save.</summary>
    internal bool IsTooLarge { get; init; }

    /// <summary>Whether the change exceeds its author's limit, so that it must not run without an undo either.</summary>
    internal bool ExceedsMaxRows { get; init; }

    /// <summary>Whether another writer can be the cause, so that a second attempt may succeed.</summary>
    internal bool MayBeRace { get; init; }

    /// <summary>Whether more privileges would let Cavra check a foreign key.</summary>
    internal bool HasUnseenCascade { get; init; }

    /// <summary>The statement that is the cause, if the script has several.</summary>
    internal int? StatementNumber { get; set; }

    /// <summary>Completes the message.</summary>
    internal string Place => StatementNumber is null ? "" : FormattableString.Invariant($" (statement {StatementNumber})");

    internal static RowChangeException ForUnseenCascade(IReadOnlyCollection<string> tables) =>
        new(UnseenCascadeFormatter.Describe(tables)!) { HasUnseenCascade = true };

    internal static RowChangeException ForUnknownRows() =>
        new("the server counts other changed rows than those that Cavra can find") { MayBeRace = true };

    internal static RowChangeException ForTooManyRows() =>
        new($"the change affects more than {RowLimits.MaxRows:N0} rows. Split it into smaller changes") { IsTooLarge = true };

    internal static RowChangeException ForMaxRows(long rows, int limit) =>
        new($"the SQL changes {RowChangeReporter.FormatCount(rows)}, but max_rows is {limit}") { ExceedsMaxRows = true };

    internal static RowChangeException ForTriggerRows(RowTable table) =>
        new($"the change cannot be undone automatically, because that would delete rows that a trigger added to {table.Root}");

    internal static RowChangeException ForComputedValues(RowTable table) =>
        new($"the change cannot be undone automatically, because that would overwrite values that a trigger computes in {table.Root}");

    internal static RowChangeException ForTooManyBytes() =>
        new("the changed rows are too large to preview and save. Split the change into smaller changes") { IsTooLarge = true };
}
