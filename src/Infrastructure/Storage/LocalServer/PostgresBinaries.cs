namespace Cavra.Actors.Storage.LocalServer;

/// <summary>The binary directory and major version of an installed PostgreSQL server.</summary>
internal sealed record PostgresBinaries(string Directory, int MajorVersion)
{
    /// <summary>The oldest major version that supports Cavra's schema and queries.</summary>
    internal const int MinMajorVersion = 15;

    private static readonly string[] RequiredPrograms = ["postgres", "initdb", "pg_ctl"];
    private const string DebianRoot = "/usr/lib/postgresql";

    internal string GetProgramPath(string program) => System.IO.Path.Combine(Directory, program);

    /// <summary>Finds the newest usable PostgreSQL, or exactly version <paramref name="requiredMajor"/> if a cluster already exists.</summary>
    internal static async Task<PostgresBinaries> FindInstalledAsync(string? directory, int? requiredMajor, CancellationToken cancellationToken)
    {
        var candidates = directory is not null ? [directory] : GetCandidateDirectories(DebianRoot, Environment.GetEnvironmentVariable("PATH"));
        var installed = new List<PostgresBinaries>();
        foreach (var candidate in candidates)
        {
            if (await ProbeDirectoryAsync(candidate, cancellationToken) is { } binaries) installed.Add(binaries);
        }
        return SelectVersion(installed, requiredMajor, directory);
    }

    internal static IReadOnlyList<string> GetCandidateDirectories(string root, string? searchPath)
    {
        var versioned = System.IO.Directory.Exists(root)
            ? System.IO.Directory.GetDirectories(root).Select(d => System.IO.Path.Combine(d, "bin"))
            : [];
        return [.. versioned.Concat((searchPath ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)).Distinct()];
    }

    internal static PostgresBinaries SelectVersion(IReadOnlyCollection<PostgresBinaries> installed, int? requiredMajor, string? directory)
    {
        var location = directory is null ? $"in {DebianRoot} or on the PATH" : $"in {directory}";
        if (installed.Count == 0)
            throw new StorageStartException(
                "server_missing",
                $"No PostgreSQL server binaries found {location}. Install the Debian package postgresql (apt-get install postgresql), or set "
                    + "CAVRA_DATABASE to a running server."
            );
        if (requiredMajor is { } major)
            return installed.FirstOrDefault(b => b.MajorVersion == major)
                ?? throw new StorageStartException(
                    "server_version_differs",
                    $"The data directory was created by PostgreSQL {major}, but only {FormatVersions(installed)} is installed. Install the Debian package "
                        + $"postgresql-{major}."
                );
        var newest = installed.MaxBy(b => b.MajorVersion)!;
        return newest.MajorVersion >= MinMajorVersion ? newest : throw new StorageStartException(
            "server_too_old",
            $"PostgreSQL {MinMajorVersion} or newer is required, but only {FormatVersions(installed)} is installed. Install a newer postgresql package.");
    }

    private static async Task<PostgresBinaries?> ProbeDirectoryAsync(string directory, CancellationToken cancellationToken)
    {
        if (!RequiredPrograms.All(p => File.Exists(System.IO.Path.Combine(directory, p)))) return null;
        var version = await PostgresTools.RunToolAsync(
            [System.IO.Path.Combine(directory, "pg_ctl"), "--version"], TimeSpan.FromSeconds(10), cancellationToken);
        return version.Succeeded && ParseMajorVersion(version.Output) is { } major ? new(directory, major) : null;
    }

    /// <summary>Parses the major version from text such as <c>pg_ctl (PostgreSQL) 15.13 (Debian 15.13-0+deb12u1)</c>.</summary>
    internal static int? ParseMajorVersion(string output)
    {
        var text = output.Split(") ", 2).Last();
        var digits = new string([.. text.TakeWhile(char.IsAsciiDigit)]);
        return int.TryParse(digits, CultureInfo.InvariantCulture, out var major) ? major : null;
    }

    private static string FormatVersions(IEnumerable<PostgresBinaries> installed) =>
        string.Join(", ", installed.Select(b => b.MajorVersion).Distinct());
}
