namespace Cavra.Actors.Silo.Sources;

/// <summary>Operations on normalized paths in a repository. The empty path is the root.</summary>
internal static class RepositoryPath
{
    private const int MaxDisplayLength = 200;

    public static string Join(string directory, string name) => directory.Length == 0 ? name : $"{directory}/{name}";

    public static string GetParent(string path) => path[..Math.Max(path.LastIndexOf('/'), 0)];

    /// <summary>Returns whether the path is the directory itself or is inside it.</summary>
    public static bool IsWithin(string path, string directory) =>
        directory.Length == 0 || path == directory || path.StartsWith(directory + "/", StringComparison.Ordinal);

    /// <summary>Returns the part of a path that follows the directory. The path must be within the directory.</summary>
    public static string GetRelative(string directory, string path) => path[directory.Length..].TrimStart('/');

    /// <summary>Shortens a path from a repository and removes control characters, for use in a message.</summary>
    public static string Format(string path) => new([.. path.Where(c => !char.IsControl(c)).Take(MaxDisplayLength)]);
}
