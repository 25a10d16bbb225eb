namespace Cavra.Actors.Installation.Files;

/// <summary>
/// The location of a data directory's private PostgreSQL files: inside the data directory, or external if the PostgreSQL user cannot access
/// it. Copies of a data directory record the same location, so an external location records which data directory owns it.
/// </summary>
/// <param name="HomeDirectory">The database directory, which may no longer exist.</param>
/// <param name="OtherOwner">The owning data directory if it is a different or unknown one, or null if this data directory is the owner.</param>
public sealed record PrivateDatabaseLocation(string HomeDirectory, string? OtherOwner)
{
    /// <summary>The name of the file in a data directory that records the database location.</summary>
    public const string LocationFileName = "postgres.location";

    /// <summary>The name of the file in an external location that identifies the owning data directory. Operators may also write it.</summary>
    public const string OwnerFileName = "data-directory";

    private const string FolderName = "postgres";

    // Releases that wrote no owner file created the database within this time after writing the location file.
    private static readonly TimeSpan CreationWindow = TimeSpan.FromSeconds(10);

    /// <summary>Returns the database location recorded in a data directory, or null if none is recorded.</summary>
    public static PrivateDatabaseLocation? FromDataDirectory(string dataDirectory)
    {
        var locationFile = Path.Combine(dataDirectory, LocationFileName);
        if (!File.Exists(locationFile)) return null;
        // In a moved or copied data directory, the location file still points into the old directory, so prefer a database directory inside
        // this one.
        var internalPath = Path.Combine(dataDirectory, FolderName);
        var recordedPath = File.ReadAllText(locationFile).Trim();
        var isStaleInternal = Path.GetFileName(recordedPath) == FolderName && !Directory.Exists(recordedPath);
        return Directory.Exists(internalPath) || recordedPath.Length == 0 || isStaleInternal
            ? new(internalPath, null)
            : new(recordedPath, FindOtherOwner(dataDirectory, locationFile, recordedPath));
    }

    /// <summary>Returns whether the database files are inside the data directory.</summary>
    public bool IsInsideDataDirectory(string dataDirectory) => HomeDirectory == Path.Combine(dataDirectory, FolderName);

    /// <summary>Records in an external location that the given data directory owns it.</summary>
    public static void ClaimOwnership(string home, string dataDirectory)
    {
        var content = $"{dataDirectory}\n{GetFileFingerprint(Path.Combine(dataDirectory, LocationFileName))}\n";
        var file = Path.Combine(home, OwnerFileName);
        if (!File.Exists(file) || File.ReadAllText(file) != content) PrivateFile.WriteAtomically(file, content);
    }

    private static string? FindOtherOwner(string dataDirectory, string locationFile, string home)
    {
        if (!Directory.Exists(home)) return null;
        // The location is the internal database directory of another data directory.
        if (Path.GetDirectoryName(home) is { } parent && File.Exists(Path.Combine(parent, LocationFileName)))
            return parent;
        var file = Path.Combine(home, OwnerFileName);
        if (!File.Exists(file)) return IsReferencedByCopy(home, locationFile) ? "another data directory" : null;
        if (File.ReadAllLines(file) is not [{ Length: > 0 } owner, .. var fingerprints])
            return "another data directory";
        if (FileIdentity.AreSameFile(owner, dataDirectory)) return null;
        // The directory was moved if it has the owner's original location file. A snapshot has that file too, so also require that the old
        // owner no longer references the location.
        var isMoved = fingerprints is [var fingerprint, ..] && fingerprint.Length > 0 && fingerprint == GetFileFingerprint(locationFile)
            && !ReferencesLocation(owner, home);
        return isMoved ? null : owner;
    }

    private static bool ReferencesLocation(string dataDirectory, string home)
    {
        var locationFile = Path.Combine(dataDirectory, LocationFileName);
        return File.Exists(locationFile) && File.ReadAllText(locationFile).Trim() == home;
    }

    // A copy cannot have the same inode number and birth time as its original.
    private static string GetFileFingerprint(string locationFile) =>
        FileIdentity.FromPath(locationFile) is { BirthTimeNs: > 0 } identity
            ? string.Create(CultureInfo.InvariantCulture, $"{identity.Inode} {identity.BirthTimeNs}")
            : "";

    private static bool IsReferencedByCopy(string home, string locationFile)
    {
        var database = Path.Combine(home, "pgdata", "PG_VERSION");
        return FileIdentity.FromPath(database) is { } databaseIdentity
            && FileIdentity.FromPath(locationFile) is { } locationIdentity
            && IsLocationFileCopied(locationIdentity, databaseIdentity, File.GetLastWriteTimeUtc(database));
    }

    /// <summary>
    /// Returns whether the location file of an ownerless database from an older release is a copy. It is a copy if it was created long
    /// after the database and the database itself was not copied.
    /// </summary>
    internal static bool IsLocationFileCopied(FileIdentity locationFile, FileIdentity database, DateTime databaseWritten)
    {
        var written = (databaseWritten - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var tolerance = CreationWindow.Ticks * TimeSpan.NanosecondsPerTick;
        return database.BirthTimeNs > 0 && locationFile.BirthTimeNs > database.BirthTimeNs + tolerance && database.BirthTimeNs <= written + tolerance;
    }
}
