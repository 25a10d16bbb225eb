namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Where the private PostgreSQL of a data directory has its files: in the directory, or elsewhere when the server's user cannot enter it. The
/// directory notes the place, and so does each copy of the directory. So a place elsewhere names the directory that it belongs to.
/// </summary>
/// <param name="Home">The folder; it may be gone.</param>
/// <param name="Owner">The data directory that it belongs to when that is another one or cannot be told; null when it is this one's.</param>
public sealed record DatabasePlace(string Home, string? Owner)
{
    /// <summary>The file of a data directory that notes the place.</summary>
    public const string NoteFile = "postgres.location";

    /// <summary>The file of a place elsewhere that names its data directory. People may write it too.</summary>
    public const string OwnerFile = "data-directory";

    private const string FolderName = "postgres";

    // Releases that wrote no owner noted the place and made the database right afterwards.
    private static readonly TimeSpan CreationTime = TimeSpan.FromSeconds(10);

    /// <summary>The place that a data directory notes; null when it has none.</summary>
    public static DatabasePlace? Of(string dataDirectory)
    {
        var note = Path.Combine(dataDirectory, NoteFile);
        if (!File.Exists(note)) return null;
        // The note of a directory that was moved or copied names the folder in the old one: what lies inside is what counts.
        var inside = Path.Combine(dataDirectory, FolderName);
        var noted = File.ReadAllText(note).Trim();
        var isOldInside = Path.GetFileName(noted) == FolderName && !Directory.Exists(noted);
        return Directory.Exists(inside) || noted.Length == 0 || isOldInside ? new(inside, null) : new(noted, OtherOwner(dataDirectory, note, noted));
    }

    /// <summary>Whether the files lie in the data directory itself.</summary>
    public bool IsInside(string dataDirectory) => Home == Path.Combine(dataDirectory, FolderName);

    /// <summary>Writes into a place elsewhere that it belongs to this data directory.</summary>
    public static void Claim(string home, string dataDirectory)
    {
        var content = $"{dataDirectory}\n{Mark(Path.Combine(dataDirectory, NoteFile))}\n";
        var file = Path.Combine(home, OwnerFile);
        if (!File.Exists(file) || File.ReadAllText(file) != content) PrivateFile.Write(file, content);
    }

    private static string? OtherOwner(string dataDirectory, string note, string home)
    {
        if (!Directory.Exists(home)) return null;
        // Another data directory's own folder.
        if (Path.GetDirectoryName(home) is { } around && File.Exists(Path.Combine(around, NoteFile))) return around;
        var file = Path.Combine(home, OwnerFile);
        if (!File.Exists(file)) return IsNotedByACopy(home, note) ? "another data directory" : null;
        if (File.ReadAllLines(file) is not [{ Length: > 0 } owner, .. var marks]) return "another data directory";
        if (FileIdentity.AreSame(owner, dataDirectory)) return null;
        // This directory was moved: the noting file is still the one that the owner had. A snapshot has it too, beside the owner.
        var isMoved = marks is [var mark, ..] && mark.Length > 0 && mark == Mark(note) && !Notes(owner, home);
        return isMoved ? null : owner;
    }

    private static bool Notes(string dataDirectory, string home)
    {
        var note = Path.Combine(dataDirectory, NoteFile);
        return File.Exists(note) && File.ReadAllText(note).Trim() == home;
    }

    // Nobody can give a copy the number and the birth of its original.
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
    /// Whether the note of a database without an owner, which is an older release's, is a copy: it was made long after the database, and the
    /// database was not copied itself.
    /// </summary>
    internal static bool IsCopied(FileIdentity note, FileIdentity database, DateTime databaseWritten)
    {
        var written = (databaseWritten - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var slack = CreationTime.Ticks * TimeSpan.NanosecondsPerTick;
        return database.Born > 0 && note.Born > database.Born + slack && database.Born <= written + slack;
    }
}
