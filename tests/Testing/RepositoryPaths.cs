namespace Cavra.Actors.Testing;

/// <summary>Resolves the paths of repository files that tests read in place.</summary>
internal static class RepositoryPaths
{
    public static string Root { get; } = FindRoot(AppContext.BaseDirectory);

    public static string GetPath(params string[] parts) => Path.Combine([Root, .. parts]);

    private static string FindRoot(string folder) =>
        System.IO.File.Exists(Path.Combine(folder, "Cavra.Actors.sln")) ? folder
        : Path.GetDirectoryName(folder) is { } parent ? FindRoot(parent) : throw new InvalidOperationException("no Cavra.Actors.sln above the tests");
}
