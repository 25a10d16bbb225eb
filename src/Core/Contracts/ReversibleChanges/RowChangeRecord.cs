namespace Cavra.Actors.Sessions;

/// <summary>A committed change to the rows of one table.</summary>
/// <param name="Database">The database's name in the inventory.</param>
/// <param name="Table">The table or partition, with its schema.</param>
/// <param name="Deleted">The number of deleted rows.</param>
/// <param name="Updated">The number of updated rows.</param>
/// <param name="Inserted">The number of inserted rows.</param>
/// <param name="BeforeHash">HMAC-SHA256 (hex) of the old rows, with a key that a run shares only with its undo.</param>
/// <param name="AfterHash">The same for the new rows.</param>
[GenerateSerializer, Alias("cavra.row-change-record"), Immutable]
public sealed record RowChangeRecord(string Database, string Table, int Deleted, int Updated, int Inserted, string BeforeHash, string AfterHash)
{
    /// <summary>The type of the output chunk that carries a record.</summary>
    public const string ChunkType = "rows";

    /// <summary>The maximum length of each text field.</summary>
    public const int MaxTextLength = 512;
}
