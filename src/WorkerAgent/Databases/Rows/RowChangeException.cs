namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Thrown when a change cannot be previewed, committed or undone exactly. The message contains no row values.</summary>
internal sealed class RowChangeException(string message, Exception? cause = null) : Exception(message, cause)
{
    internal static RowChangeException ForTooManyRows() =>
        new($"the change affects more than {RowCapture.MaxRows:N0} rows. Split it into smaller changes");

    internal static RowChangeException ForTriggerRows(RowTable table) =>
        new($"the change cannot be undone automatically, because that would delete rows that a trigger added to {table.Root}");

    internal static RowChangeException ForComputedValues(RowTable table) =>
        new($"the change cannot be undone automatically, because that would overwrite values that a trigger computes in {table.Root}");

    internal static RowChangeException ForTooManyBytes() =>
        new("the changed rows are too large to preview and save. Split the change into smaller changes");
}
