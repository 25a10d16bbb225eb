using Xunit.v3;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>
/// Installs a PostgreSQL version that is newer than the distribution's, because role privileges differ between the versions. The binaries
/// come from conda-forge, which builds them for every Linux distribution.
/// </summary>
internal static class NewerPrograms
{
    private const string Wanted = "postgresql=18";

    /// <summary>
    /// Installs the binaries under <paramref name="place"/>. The PostgreSQL user must have access to that folder; it may have no access to
    /// the working copy.
    /// </summary>
    /// <returns>The folder that contains the binaries.</returns>
    internal static async Task<string> InstallAsync(string place)
    {
        var folder = Path.Combine(place, "programs");
        string[] from = ["--override-channels", "--channel", "conda-forge"];
        await SetUpProgram.RunAsync(place, Installer(), ["create", "--yes", "--quiet", "--prefix", folder, .. from, Wanted]);
        return Path.Combine(folder, "bin");
    }

    private static string Installer()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        var found = new[] { "micromamba", "mamba", "conda" }.FirstOrDefault(name => folders.Any(f => File.Exists(Path.Combine(f, name))));
        if (found is not null) return found;
        const string Missing = "needs micromamba, mamba or conda on PATH, for a PostgreSQL that is newer than the distribution's";
        // Skip the test on a developer's machine, but fail it in CI.
        throw new InvalidOperationException((Environment.GetEnvironmentVariable("CI") is null ? DynamicSkipToken.Value : "") + Missing);
    }
}
