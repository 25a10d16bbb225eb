namespace Cavra.Actors.Installation.Files;

/// <summary>
/// The location of a data directory's private PostgreSQL files: inside the data directory, or external if the PostgreSQL user cannot access
/// it. Copies of a data directory record the same location, so an external location records which data directory owns it.
/// </summary>
/// <param name="Home">The database directory, which may no longer exist.</param>
/// <param name="Owner">The owning data directory if it is a different or unknown one, or null if this data directory is the owner.</param>
public sealed record DatabasePlace(string Home, string? Owner)
{
    /// <summary>The name of the file in a data directory that records the database location.</summary>
    public const string NoteFile = "postgres.location";

    /// <summary>The name of the file in an external location that identifies the owning data directory. Operators may also write it.</summary>
    public const string OwnerFile = "data-directory";

    private const string FolderName = "postgres";

    // Releases that wrote no owner file created the database within this time after writing the location file.
    private static readonly TimeSpan CreationTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns the database location recorded in a data directory, or null if none is recorded.</summary>
    public static DatabasePlace? Of(string dataDirectory)
    {
        var note = Path.Combine(dataDirectory, NoteFile);
        if (!File.Exists(note)) return null;
        // In a moved or copied data directory, the location file still points into the old directory, so prefer a database directory inside
        // this one.
        var inside = Path.Combine(dataDirectory, FolderName);
        var noted = File.ReadAllText(note).Trim();
        var isOldInside = Path.GetFileName(noted) == FolderName && !Directory.Exists(noted);
        return Directory.Exists(inside) || noted.Length == 0 || isOldInside ? new(inside, null) : new(noted, OtherOwner(dataDirectory, note, noted));
    }

    /// <summary>Returns whether the database files are inside the data directory.</summary>
    public bool IsInside(string dataDirectory) => Home == Path.Combine(dataDirectory, FolderName);

    /// <summary>Records in an external location that the given data directory owns it.</summary>
    public static void Claim(string home, string dataDirectory)
    {
        var content = $"{dataDirectory}\n{Mark(Path.Combine(dataDirectory, NoteFile))}\n";
        var file = Path.Combine(home, OwnerFile);
        if (!File.Exists(file) || File.ReadAllText(file) != content) PrivateFile.Write(file, content);
    }

    private static string? OtherOwner(string dataDirectory, string note, string home)
    {
        if (!Directory.Exists(home)) return null;
        // The location is the internal database directory of another data directory.
        if (Path.GetDirectoryName(home) is { } around && File.Exists(Path.Combine(around, NoteFile))) return around;
        var file = Path.Combine(home, OwnerFile);
        if (!File.Exists(file)) return IsNotedByACopy(home, note) ? "another data directory" : null;
        if (File.ReadAllLines(file) is not [{ Length: > 0 } owner, .. var marks]) return "another data directory";
        if (FileIdentity.AreSame(owner, dataDirectory)) return null;
        // The directory was moved if it has the owner's original location file. A snapshot has that file too, so also require that the old
        // owner no longer references the location.
        var isMoved = marks is [var mark, ..] && mark.Length > 0 && mark == Mark(note) && !Notes(owner, home);
        return isMoved ? null : owner;
    }

    private static bool Notes(string dataDirectory, string home)
    {
        var note = Path.Combine(dataDirectory, NoteFile);
        return File.Exists(note) && File.ReadAllText(note).Trim() == home;
    }

    // A copy cannot have the same inode number and birth time as its original.
    private static string Mark(string note) =>
        FileIdentity.Of(note) is { Born: > 0 } found ? string.Create(CultureInfo.InvariantCulture, $"{found.Node} {found.Born}") : "";

    private static bool IsNotedByACopy(string home, string note)
    {
        var database = Path.Combine(home, "pgdata", "PG_VERSION");
        return FileIdentity.Of(database) is { } made
            && FileIdentity.Of(note) is { } noted
            && IsCopied(noted, made, File.GetLastWriteTimeUtc(database));
    }

    /// <summary>
    /// Returns whether the location file of an ownerless database from an older release is a copy. It is a copy if it was created long
    /// after the database and the database itself was not copied.
    /// </summary>
    internal static bool IsCopied(FileIdentity note, FileIdentity database, DateTime databaseWritten)
    {
        var written = (databaseWritten - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var slack = CreationTime.Ticks * TimeSpan.NanosecondsPerTick;
        return database.Born > 0 && note.Born > database.Born + slack && database.Born <= written + slack;
    }
}
