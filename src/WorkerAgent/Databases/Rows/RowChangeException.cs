namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Thrown when a change cannot be previewed, committed or undone exactly. The message contains no row values.</summary>
internal sealed class RowChangeException(string message, Exception? cause = null) : Exception(message, cause)
{
    internal static RowChangeException ForTooManyRows() =>
        new($"the change affects more than {RowCapture.MaxRows:N0} rows. Split it into smaller changes");

    internal static RowChangeException ForTooManyBytes() =>
        new("the changed rows are too large to preview and save. Split the change into smaller changes");
}
