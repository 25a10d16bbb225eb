namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>
/// The disk of the data directory: evidence anchors, sealed credentials and, with the private PostgreSQL, the database need room on it.
/// </summary>
internal static class DataDisk
{
    // Less than one segment of PostgreSQL's write-ahead log: the next one cannot be made.
    private const long LeastBytes = 16 << 20;

    /// <summary>Throws when there is no room.</summary>
    public static Task Check(string folder) =>
        new DriveInfo(folder).AvailableFreeSpace >= LeastBytes
            ? Task.CompletedTask
            : throw new NotReadyException("the data directory's disk is full");
}
