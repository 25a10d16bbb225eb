namespace Cavra.Actors.Cli.Wrap.Files;

/// <summary>Maps local paths to names in a call's folder, which represents the current directory. Other paths go into a subdirectory.</summary>
internal sealed class FolderPaths(string currentDirectory)
{
    private const string Outside = "cavra-root";

    private readonly List<(string Name, string Relative)> _moved = [];

    internal bool HasOutsidePaths => _moved.Count > 0;

    internal static bool IsAtOrBelow(string path, string directory) =>
        path == directory || path.StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal);

    internal string GetFullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, currentDirectory));

    /// <summary>Returns a dot for the current directory.</summary>
    internal string ToName(string fullPath) =>
        IsAtOrBelow(fullPath, currentDirectory) ? Path.GetRelativePath(currentDirectory, fullPath) : Outside + fullPath.TrimEnd('/');

    internal string FromName(string name) => GetFullPath(IsAtOrBelow(name, Outside) ? "/" + name[Outside.Length..].TrimStart('/') : name);

    /// <summary>Returns how the command on the worker must spell a path.</summary>
    internal string ToArgument(string path)
    {
        if (!Path.IsPathRooted(path) && !path.Split('/').Contains(".."))
            return path;
        var fullPath = GetFullPath(path);
        var name = ToName(fullPath);
        if (!IsAtOrBelow(fullPath, currentDirectory))
            _moved.Add((name, Path.GetRelativePath(currentDirectory, fullPath)));
        var prefix = name.StartsWith('-') ? "./" : "";
        return prefix + name + (path.EndsWith('/') ? "/" : "");
    }

    internal string RestoreInOutput(string text) =>
        _moved.Aggregate(text, (result, path) => result.Replace(path.Name, path.Relative, StringComparison.Ordinal));
}
