using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.Testing.Npm;

/// <summary>Installs the npm packages that tests use, once per working copy, at the versions in a lock file.</summary>
public static class NpmFolder
{
    /// <summary>Installs the packages in a folder under <c>artifacts</c>.</summary>
    /// <param name="source">
    /// The folder with package.json and package-lock.json, relative to the repository root. Its other files are copied too.
    /// </param>
    /// <param name="name">The name of the target folder.</param>
    /// <returns>The path of the target folder.</returns>
    public static async Task<string> InstallAsync(string source, string name)
    {
        var installed = Path.Combine(WorkingCopy.Root, "artifacts", name);
        Directory.CreateDirectory(installed);
        using var held = await FileLock.TakeAsync(Path.Combine(installed, ".lock"));
        var from = Path.Combine(WorkingCopy.Root, source);
        foreach (var file in Directory.GetFiles(from)) File.Copy(file, Path.Combine(installed, Path.GetFileName(file)), overwrite: true);
        var wanted = await File.ReadAllTextAsync(Path.Combine(from, "package-lock.json"));
        var mark = Path.Combine(installed, "installed.json");
        if (File.Exists(mark) && await File.ReadAllTextAsync(mark) == wanted) return installed;
        await SetUpProgram.RunAsync(installed, "npm", "ci", "--ignore-scripts", "--loglevel=error");
        await File.WriteAllTextAsync(mark, wanted);
        return installed;
    }
}
