using System.ComponentModel;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Hides the worker's private files and its user's keys from steps that can see the machine's file system. File permissions are not enough,
/// because a non-root worker runs steps as its own user.
/// </summary>
internal sealed class PrivatePathMasker(IReadOnlyList<string> privatePaths, bool isRoot)
{
    private const int NoSuchFile = 2;

    private static readonly string[] KeyFolders =
    [
        ".ssh",
        ".aws",
        ".azure",
        ".config/gcloud",
        ".docker",
        ".gnupg",
        ".kube",
        ".netrc",
        ".pgpass",
        ".git-credentials",
    ];

    // These folders need no mask, because each step gets its own.
    private static readonly string[] ReplacedFolders = ["/run", "/tmp", "/var/tmp"];

    /// <summary>Adds the bwrap options that hide the private paths.</summary>
    /// <returns>The options that make the masks read-only. Add them after all other mounts.</returns>
    internal List<string> AddMaskOptions(List<string> options)
    {
        var finalOptions = new List<string>();
        foreach (var path in GetPathsToMask())
        {
            if (Directory.Exists(path))
            {
                options.AddRange("--tmpfs", path);
                finalOptions.AddRange("--remount-ro", path);
            }
            else if (File.Exists(path))
            {
                options.AddRange("--ro-bind", "/dev/null", path);
            }
        }

        return finalOptions;
    }

    private IEnumerable<string> GetPathsToMask()
    {
        var home = Environment.GetEnvironmentVariable("HOME");
        var keys = isRoot || home is not ['/', ..] ? [] : KeyFolders.Select(name => Path.Combine(home, name));
        // Skip paths that the step's user cannot traverse to. They need no mask, and mounting one would fail.
        var paths = privatePaths.Concat(keys).Select(ResolveRealPath).OfType<string>().Where(path => GetAncestors(path).All(CanTraverse))
            .Select(GetMaskTarget).Except(ReplacedFolders, StringComparer.Ordinal).ToList();
        // Skip paths inside a folder that is already masked or replaced.
        return paths.Where(path => !GetAncestors(path).Any(folder => paths.Contains(folder) || ReplacedFolders.Contains(folder)));
    }

    /// <summary>
    /// Resolves symbolic links in a path, because a link in a hidden folder may point to a visible one. Returns null if the path does not
    /// exist.
    /// </summary>
    internal static string? ResolveRealPath(string path)
    {
        if (!Directory.Exists(path) && !File.Exists(path))
            return null;
        try
        {
            using var opened = LinuxFileStatus.OpenPathHandle(path, noLinks: false);
            return new FileInfo($"/proc/self/fd/{opened.DangerousGetHandle()}").LinkTarget;
        }
        catch (Win32Exception error) when (error.NativeErrorCode == NoSuchFile)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the path to mask. Since version 0.12, bubblewrap cannot mount below a folder that its user can traverse but not list, so
    /// that folder is masked instead.
    /// </summary>
    private string GetMaskTarget(string path) => GetAncestors(path).LastOrDefault(folder => !CanList(folder)) ?? path;

    /// <summary>Returns a path's ancestor folders, nearest first.</summary>
    private static IEnumerable<string> GetAncestors(string path)
    {
        for (var folder = Path.GetDirectoryName(path); folder is not null and not "/"; folder = Path.GetDirectoryName(folder))
            yield return folder;
    }

    private bool CanTraverse(string folder) => !isRoot || File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherExecute);

    private bool CanList(string folder)
    {
        if (isRoot)
            return File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherRead);
        try
        {
            Directory.EnumerateFileSystemEntries(folder).GetEnumerator().Dispose();
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }
}
