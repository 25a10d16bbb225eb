namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Defines the parts of the machine that every sandbox can read. Everything else, such as home folders, <c>/var</c>, <c>/root</c> and data
/// folders, is absent.
/// </summary>
internal static class SandboxSystemMounts
{
    /// <summary>Top-level folders that are symbolic links on a merged-<c>/usr</c> system and real folders elsewhere.</summary>
    private static readonly string[] SystemFolders = ["bin", "sbin", "lib", "lib32", "lib64", "libx32"];

    // Computed once, because the top-level layout does not change while a worker runs.
    private static readonly string[] SystemOptions = [.. SystemFolders.SelectMany(folder => GetFolderMountOptions("/" + folder))];

    /// <summary>The path of <c>systemctl</c>, or null if it is not installed.</summary>
    internal static string? SystemctlPath { get; } = new[] { "/usr/bin/systemctl", "/bin/systemctl" }.FirstOrDefault(File.Exists);

    /// <summary>Adds the bwrap options that mount the system folders read-only.</summary>
    /// <param name="etcFolder">The folder to mount as <c>/etc</c>.</param>
    internal static void AddMountOptions(List<string> options, string etcFolder)
    {
        options.AddRange("--ro-bind", "/usr", "/usr", "--ro-bind", etcFolder, "/etc");
        options.AddRange(SystemOptions);
    }

    private static string[] GetFolderMountOptions(string path)
    {
        var info = new DirectoryInfo(path);
        if (!info.Exists)
            return [];
        return info.LinkTarget is { } target ? ["--symlink", target, path] : ["--ro-bind", path, path];
    }
}
