using System.IO.Enumeration;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Finds the <c>/etc</c> entries that language runtimes need. Distributions keep the settings of Java, Python, R and others there and link
/// to them from the runtime's folder, and the runtime does not start without them.
/// </summary>
internal static class RuntimeEtcLinkFinder
{
    // Runtimes are installed directly below these folders. Their links are in the runtime's folder, in a settings subfolder, or anywhere in
    // a Java home.
    private static readonly string[] LibraryFolders = ["usr/lib", "usr/lib64", "usr/local/lib"];
    private static readonly string[] SettingFolders = ["etc", "conf", "config"];

    /// <summary>Returns the paths, relative to <c>/etc</c>, that installed runtimes link to.</summary>
    /// <param name="root">The machine's root folder.</param>
    internal static IEnumerable<string> FindLinkedEtcPaths(string root) =>
        LibraryFolders.Select(library => Path.Combine(root, library)).Where(Directory.Exists).SelectMany(EnumerateSymlinks)
            .Select(link => ResolveLinkIntoEtc(root, link)).OfType<string>()
            // Exclude `/etc/environment`. It is the login environment, not a runtime setting, and may contain a proxy password.
            .Where(path => path != "environment").Distinct(StringComparer.Ordinal);

    /// <summary>Returns a symbolic link's target relative to <c>/etc</c>, or null if the path is not a link into <c>/etc</c>.</summary>
    internal static string? ResolveLinkIntoEtc(string root, string link)
    {
        if (new FileInfo(link).LinkTarget is not { } target)
            return null;
        var etc = Path.Combine(root, "etc") + "/";
        var path = Path.GetFullPath(target.StartsWith('/') ? root.TrimEnd('/') + target : Path.Combine(Path.GetDirectoryName(link)!, target));
        return path.StartsWith(etc, StringComparison.Ordinal) ? path[etc.Length..] : null;
    }

    private static FileSystemEnumerable<string> EnumerateSymlinks(string library) =>
        new(library, (ref entry) => entry.ToFullPath(), new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None })
        {
            ShouldIncludePredicate = (ref entry) => entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
            ShouldRecursePredicate = (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint) && CanContainSettings(library, ref entry),
        };

    private static bool CanContainSettings(string library, ref FileSystemEntry entry)
    {
        var parentPath = entry.Directory[library.Length..].Trim('/');
        // Skip architecture-specific library folders. They hold thousands of files and no runtime.
        if (parentPath.IsEmpty)
            return !entry.FileName.Contains("-linux-", StringComparison.Ordinal);
        return parentPath is "jvm" || parentPath.StartsWith("jvm/", StringComparison.Ordinal) || SettingFolders.Contains(entry.FileName.ToString());
    }
}
