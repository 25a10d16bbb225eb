namespace Cavra.Actors.Cli.Backups;

/// <summary>Builds the commands that run PostgreSQL's programs.</summary>
internal static class PostgresProgramLocator
{
    private const string PostgresRoot = "/usr/lib/postgresql";

    /// <summary>Returns the path of a PostgreSQL program of the given major version, or else of the newest installed one.</summary>
    internal static string Find(string name, string? majorVersion = null)
    {
        var versions = Directory.Exists(PostgresRoot) ? Directory.GetDirectories(PostgresRoot).Select(Path.GetFileName) : [];
        return versions.OrderByDescending(version => version == majorVersion).ThenByDescending(version => version?.PadLeft(4), StringComparer.Ordinal)
            .Select(version => $"{PostgresRoot}/{version}/bin/{name}").FirstOrDefault(File.Exists) ?? name;
    }

    internal static string[] AsUser(string? user, params string[] argv) =>
        user is null || user == Environment.UserName ? argv : ["setpriv", "--reuid", user, "--regid", "65534", "--clear-groups", "--", .. argv];
}
