using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>The file locations of the private PostgreSQL cluster.</summary>
/// <param name="Home">The cluster's root directory, owned by the PostgreSQL user with mode 0700.</param>
/// <param name="SocketDirectory">The directory of the Unix socket, with mode 0700.</param>
/// <param name="LocationWarning">If a fallback location was chosen, a message that tells the operator where and why.</param>
internal sealed record PostgresFileLayout(string Home, string SocketDirectory, string? LocationWarning)
{
    /// <summary>The port is used only in the socket file name. PostgreSQL does not listen on TCP.</summary>
    internal const int Port = 5432;

    /// <summary>A Unix socket path is limited to 107 bytes plus the terminating NUL.</summary>
    internal const int MaxSocketPathBytes = 107;

    private const string FallbackRoot = "/var/lib/cavra-actors";

    internal string DataDirectory => Path.Combine(Home, "pgdata");

    internal string LogFile => Path.Combine(Home, "postgres.log");

    internal string ServerLockFile => Path.Combine(Home, "host.lock");

    internal bool IsInitialized => File.Exists(Path.Combine(DataDirectory, "PG_VERSION"));

    internal int? DataMajorVersion => IsInitialized
        ? int.Parse(File.ReadAllText(Path.Combine(DataDirectory, "PG_VERSION")).Trim(), CultureInfo.InvariantCulture)
        : null;

    /// <summary>Chooses the locations, creates the directories and makes the PostgreSQL user their owner.</summary>
    internal static async Task<PostgresFileLayout> PrepareDirectoriesAsync(
        string dataDirectory, PostgresOsUser identity, CancellationToken cancellationToken)
    {
        dataDirectory = Path.GetFullPath(dataDirectory);
        // The PostgreSQL user needs permission to traverse the directory, but not to list it.
        if (!Directory.Exists(dataDirectory))
            Directory.CreateDirectory(dataDirectory, (UnixFileMode)(identity.RequiresUserSwitch ? 0b111_001_001 : 0b111_000_000));

        var location = PrivateDatabaseLocation.FromDataDirectory(dataDirectory);
        if (location is { OtherOwner: { } owner })
            throw CreateForeignDatabaseError(dataDirectory, location.HomeDirectory, owner);
        var home = location?.HomeDirectory;
        if (home is not null && !Directory.Exists(home)) throw CreateFilesMissingError(dataDirectory, home);
        var isNew = home is null;
        string? warning = null;
        if (home is null)
        {
            home = Path.Combine(dataDirectory, "postgres");
            if (!await identity.CanEnterDirectoryAsync(dataDirectory, cancellationToken))
            {
                // Use a new name each time, so that deleting the data directory never brings the old database files back.
                home = Path.Combine(FallbackRoot, Guid.NewGuid().ToString("N"));
                warning = $"{dataDirectory} is not accessible to the PostgreSQL user {identity.UserName}, so the database files are in {home}.";
            }
        }
        if (home.StartsWith(FallbackRoot, StringComparison.Ordinal)) CreateTraversableDirectory(FallbackRoot);
        await identity.EnsurePrivateDirectoryAsync(home, cancellationToken);
        // Write the pointer file only after the directory exists: a pointer to a missing directory means that the database was lost.
        if (isNew)
            await File.WriteAllTextAsync(Path.Combine(dataDirectory, PrivateDatabaseLocation.LocationFileName), home + "\n", cancellationToken);
        if (!new PrivateDatabaseLocation(home, null).IsInsideDataDirectory(dataDirectory))
            PrivateDatabaseLocation.ClaimOwnership(home, dataDirectory);

        var socketDirectory = ChooseSocketDirectory(home, identity.RequiresUserSwitch ? null : Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR"));
        await identity.EnsurePrivateDirectoryAsync(socketDirectory, cancellationToken);
        return new(home, socketDirectory, warning);
    }

    /// <summary>Creates a directory and lets other users traverse it, regardless of the umask. Does not grant permission to list it.</summary>
    internal static void CreateTraversableDirectory(string directory)
    {
        Directory.CreateDirectory(directory);
        const UnixFileMode passThrough = UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        var mode = File.GetUnixFileMode(directory);
        if ((mode & passThrough) != passThrough) File.SetUnixFileMode(directory, mode | passThrough);
    }

    private static StorageStartException CreateFilesMissingError(string dataDirectory, string home) => new(
        "database_files_missing",
        $"The database for {dataDirectory} was in {home}, which does not exist. Restore that directory from a backup. To start with an empty "
            + $"database instead, delete {Path.Combine(dataDirectory, PrivateDatabaseLocation.LocationFileName)}.");

    private static StorageStartException CreateForeignDatabaseError(string dataDirectory, string home, string owner) => new(
        "database_of_another_directory",
        $"{dataDirectory} refers to the database in {home}, which belongs to {owner}. A copied data directory cannot use the original's database. If "
            + $"the original no longer exists, write {dataDirectory} into {Path.Combine(home, PrivateDatabaseLocation.OwnerFileName)} to use the database here. To "
            + $"start with an empty database instead, delete {Path.Combine(dataDirectory, PrivateDatabaseLocation.LocationFileName)}.");

    internal static string ChooseSocketDirectory(string home, string? runtimeDirectory)
    {
        var preferred = Path.Combine(home, "run");
        if (IsUsableSocketDirectory(preferred)) return preferred;
        var name = "cavra-" + HashUserAndHome(home);
        if (!string.IsNullOrEmpty(runtimeDirectory) && Directory.Exists(runtimeDirectory)
            && IsUsableSocketDirectory(Path.Combine(runtimeDirectory, name)))
            return Path.Combine(runtimeDirectory, name);
        return Path.Combine("/tmp", name);
    }

    // Commas separate hosts in connection strings, and quotes and spaces would need escaping in three syntaxes. Such paths use the fallback
    // directory, as overlong paths do.
    private static bool IsUsableSocketDirectory(string directory)
        => Encoding.UTF8.GetByteCount($"{directory}/.s.PGSQL.{Port}") <= MaxSocketPathBytes
            && directory.All(c => char.IsAsciiLetterOrDigit(c) || "/._-+@=~".Contains(c, StringComparison.Ordinal));

    private static string HashUserAndHome(string home)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Environment.UserName}|{home}")))[..16];
}
