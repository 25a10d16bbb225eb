using Cavra.Actors.Testing.Facts;
using Xunit.v3;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>
/// Installs a PostgreSQL version that is newer than the distribution's, because role privileges differ between the versions. The binaries
/// come from conda-forge, which builds them for every Linux distribution.
/// </summary>
internal static class NewerPostgresInstaller
{
    internal const int NewestVersion = 18;

    /// <summary>
    /// Installs the binaries under <paramref name="parentFolder"/>. The PostgreSQL user must have access to that folder; it may have no access to
    /// the working copy.
    /// </summary>
    /// <returns>The folder that contains the binaries.</returns>
    internal static async Task<string> InstallAsync(string parentFolder, int version = NewestVersion)
    {
        var folder = Path.Combine(parentFolder, "programs");
        string[] channelArguments = ["--override-channels", "--channel", "conda-forge"];
        await SetupProgramRunner.RunAsync(parentFolder, FindPackageManager(), ["create", "--yes", "--quiet", "--prefix", folder, .. channelArguments, $"postgresql={version}"]);
        return Path.Combine(folder, "bin");
    }

    private static string FindPackageManager()
    {
        var packageManager = TestPrograms.Find("micromamba") ?? TestPrograms.Find("mamba") ?? TestPrograms.Find("conda");
        if (packageManager is not null) return packageManager;
        const string MissingMessage = "needs micromamba, mamba or conda on PATH, for a PostgreSQL that is newer than the distribution's";
        // Skip the test on a developer's machine, but fail it in CI.
        throw new InvalidOperationException((Environment.GetEnvironmentVariable("CI") is null ? DynamicSkipToken.Value : "") + MissingMessage);
    }
}
