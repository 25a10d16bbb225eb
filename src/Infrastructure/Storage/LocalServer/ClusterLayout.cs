using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>The file locations of the private PostgreSQL cluster.</summary>
/// <param name="Home">The cluster's root directory, owned by the PostgreSQL user with mode 0700.</param>
/// <param name="SocketDirectory">The directory of the Unix socket, with mode 0700.</param>
/// <param name="Note">If a fallback location was chosen, a message that tells the operator where and why.</param>
internal sealed record ClusterLayout(string Home, string SocketDirectory, string? Note)
{
    /// <summary>The port is used only in the socket file name. PostgreSQL does not listen on TCP.</summary>
    internal const int Port = 5432;

    /// <summary>A Unix socket path is limited to 107 bytes plus the terminating NUL.</summary>
    internal const int MaxSocketPathBytes = 107;

    private const string FallbackRoot = "/var/lib/cavra-actors";

    internal string DataDirectory => Path.Combine(Home, "pgdata");

    internal string LogFile => Path.Combine(Home, "postgres.log");

    internal string HostLockFile => Path.Combine(Home, "host.lock");

    internal bool IsInitialized => File.Exists(Path.Combine(DataDirectory, "PG_VERSION"));

    internal int? ClusterMajor => IsInitialized
        ? int.Parse(File.ReadAllText(Path.Combine(DataDirectory, "PG_VERSION")).Trim(), CultureInfo.InvariantCulture)
        : null;

    /// <summary>Chooses the locations, creates the directories and makes the PostgreSQL user their owner.</summary>
    internal static async Task<ClusterLayout> PrepareAsync(string dataDirectory, ServerIdentity identity, CancellationToken cancellationToken)
    {
        dataDirectory = Path.GetFullPath(dataDirectory);
        // The PostgreSQL user needs permission to traverse the directory, but not to list it.
        if (!Directory.Exists(dataDirectory))
            Directory.CreateDirectory(dataDirectory, (UnixFileMode)(identity.IsOther ? 0b111_001_001 : 0b111_000_000));

        var place = DatabasePlace.Of(dataDirectory);
        if (place is { Owner: { } owner }) throw OfAnother(dataDirectory, place.Home, owner);
        var home = place?.Home;
        if (home is not null && !Directory.Exists(home)) throw FilesMissing(dataDirectory, home);
        var isNew = home is null;
        string? note = null;
        if (home is null)
        {
            home = Path.Combine(dataDirectory, "postgres");
            if (!await identity.CanEnterAsync(dataDirectory, cancellationToken))
            {
                // Use a new name each time, so that deleting the data directory never brings the old database files back.
                home = Path.Combine(FallbackRoot, Guid.NewGuid().ToString("N"));
                note = $"{dataDirectory} is not accessible to the PostgreSQL user {identity.UserName}, so the database files are in {home}.";
            }
        }
        if (home.StartsWith(FallbackRoot, StringComparison.Ordinal)) MakePassable(FallbackRoot);
        await identity.ClaimDirectoryAsync(home, cancellationToken);
        // Write the pointer file only after the directory exists: a pointer to a missing directory means that the database was lost.
        if (isNew) await File.WriteAllTextAsync(Path.Combine(dataDirectory, DatabasePlace.NoteFile), home + "\n", cancellationToken);
        if (!new DatabasePlace(home, null).IsInside(dataDirectory)) DatabasePlace.Claim(home, dataDirectory);

        var socket = ChooseSocketDirectory(home, identity.IsOther ? null : Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR"));
        await identity.ClaimDirectoryAsync(socket, cancellationToken);
        return new(home, socket, note);
    }

    /// <summary>Creates a directory and lets other users traverse it, regardless of the umask. Does not grant permission to list it.</summary>
    internal static void MakePassable(string directory)
    {
        Directory.CreateDirectory(directory);
        const UnixFileMode passThrough = UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        var mode = File.GetUnixFileMode(directory);
        if ((mode & passThrough) != passThrough) File.SetUnixFileMode(directory, mode | passThrough);
    }

    private static StorageStartException FilesMissing(string dataDirectory, string home) => new(
        "database_files_missing",
        $"The database for {dataDirectory} was in {home}, which does not exist. Restore that directory from a backup. To start with an empty "
            + $"database instead, delete {Path.Combine(dataDirectory, DatabasePlace.NoteFile)}.");

    private static StorageStartException OfAnother(string dataDirectory, string home, string owner) => new(
        "database_of_another_directory",
        $"{dataDirectory} refers to the database in {home}, which belongs to {owner}. A copied data directory cannot use the original's database. If "
            + $"the original no longer exists, write {dataDirectory} into {Path.Combine(home, DatabasePlace.OwnerFile)} to use the database here. To "
            + $"start with an empty database instead, delete {Path.Combine(dataDirectory, DatabasePlace.NoteFile)}.");

    internal static string ChooseSocketDirectory(string home, string? runtimeDirectory)
    {
        var preferred = Path.Combine(home, "run");
        if (IsUsable(preferred)) return preferred;
        var name = "cavra-" + KeyOf(home);
        if (!string.IsNullOrEmpty(runtimeDirectory) && Directory.Exists(runtimeDirectory) && IsUsable(Path.Combine(runtimeDirectory, name)))
            return Path.Combine(runtimeDirectory, name);
        return Path.Combine("/tmp", name);
    }

    // Commas separate hosts in connection strings, and quotes and spaces would need escaping in three syntaxes. Such paths use the fallback
    // directory, as overlong paths do.
    private static bool IsUsable(string directory)
        => Encoding.UTF8.GetByteCount($"{directory}/.s.PGSQL.{Port}") <= MaxSocketPathBytes
            && directory.All(c => char.IsAsciiLetterOrDigit(c) || "/._-+@=~".Contains(c, StringComparison.Ordinal));

    private static string KeyOf(string home)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Environment.UserName}|{home}")))[..16];
}
