using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.Testing.Npm;

/// <summary>Installs the npm packages that tests use, once per working copy, at the versions in a lock file.</summary>
public static class NpmPackageInstaller
{
    /// <summary>Installs the packages in a folder under <c>artifacts</c>.</summary>
    /// <param name="source">
    /// The folder with package.json and package-lock.json, relative to the repository root. Its other files are copied too.
    /// </param>
    /// <param name="name">The name of the target folder.</param>
    /// <returns>The path of the target folder.</returns>
    public static async Task<string> InstallAsync(string source, string name)
    {
        TestPrerequisites.RequireNode();
        var targetFolder = Path.Combine(WorkingCopy.Root, "artifacts", name);
        Directory.CreateDirectory(targetFolder);
        using var fileLock = await FileLock.AcquireAsync(Path.Combine(targetFolder, ".lock"));
        var sourceFolder = Path.Combine(WorkingCopy.Root, source);
        foreach (var file in Directory.GetFiles(sourceFolder)) File.Copy(file, Path.Combine(targetFolder, Path.GetFileName(file)), overwrite: true);
        var packageLock = await File.ReadAllTextAsync(Path.Combine(sourceFolder, "package-lock.json"));
        // The browser tests have no network, so `.ci/test` installs their packages in advance and writes the same marker file.
        var markerFile = Path.Combine(targetFolder, "installed.json");
        if (File.Exists(markerFile) && await File.ReadAllTextAsync(markerFile) == packageLock) return targetFolder;
        await SetupProgramRunner.RunAsync(targetFolder, "npm", "ci", "--ignore-scripts", "--loglevel=error");
        await File.WriteAllTextAsync(markerFile, packageLock);
        return targetFolder;
    }
}
