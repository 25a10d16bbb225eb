using System.ComponentModel;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// What a step that sees the machine does not see: the worker's own files, and the keys of its user. A step of a worker that is not root's runs as
/// the worker's own user, so their rights alone would not keep it out.
/// </summary>
internal sealed class MachineMasks(IReadOnlyList<string> privatePaths, bool isRoot)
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

    // Each step has its own.
    private static readonly string[] Replaced = ["/run", "/tmp", "/var/tmp"];

    /// <summary>Adds the options that cover them.</summary>
    /// <returns>Options that make the covers read-only, for when all else has its place.</returns>
    internal List<string> AddTo(List<string> options)
    {
        var closing = new List<string>();
        foreach (var path in Hidden())
        {
            if (Directory.Exists(path))
            {
                options.AddRange("--tmpfs", path);
                closing.AddRange("--remount-ro", path);
            }
            else if (File.Exists(path))
            {
                options.AddRange("--ro-bind", "/dev/null", path);
            }
        }

        return closing;
    }

    private IEnumerable<string> Hidden()
    {
        var home = Environment.GetEnvironmentVariable("HOME");
        var keys = isRoot || home is not ['/', ..] ? [] : KeyFolders.Select(name => Path.Combine(home, name));
        // What the step's user cannot walk to needs no cover, and could not get one.
        var all = privatePaths.Concat(keys).Select(Real).OfType<string>().Where(path => Above(path).All(CanPass))
            .Select(Covered).Except(Replaced, StringComparer.Ordinal).ToList();
        // What lies in a hidden folder is hidden with it.
        return all.Where(path => !Above(path).Any(folder => all.Contains(folder) || Replaced.Contains(folder)));
    }

    /// <summary>Where a path leads: a link in a folder that no step sees may name one that it does. Null when nothing is there.</summary>
    internal static string? Real(string path)
    {
        if (!Directory.Exists(path) && !File.Exists(path))
            return null;
        try
        {
            using var opened = FileFacts.Open(path, noLinks: false);
            return new FileInfo($"/proc/self/fd/{opened.DangerousGetHandle()}").LinkTarget;
        }
        catch (Win32Exception error) when (error.NativeErrorCode == NoSuchFile)
        {
            return null;
        }
    }

    /// <summary>Since 0.12 bubblewrap mounts nothing below a folder that its user may pass and not list: that folder is covered instead.</summary>
    private string Covered(string path) => Above(path).LastOrDefault(folder => !CanList(folder)) ?? path;

    /// <summary>The folders on the way to a path, the nearest first.</summary>
    private static IEnumerable<string> Above(string path)
    {
        for (var folder = Path.GetDirectoryName(path); folder is not null and not "/"; folder = Path.GetDirectoryName(folder))
            yield return folder;
    }

    private bool CanPass(string folder) => !isRoot || File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherExecute);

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
