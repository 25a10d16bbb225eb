namespace Cavra.Actors.Testing;

/// <summary>The source tree that the tests were built from.</summary>
public static class WorkingCopy
{
    /// <summary>The repository root, or the folder of the test binaries if they are not inside a repository.</summary>
    public static string Root { get; } = FindRoot();

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        return folder?.FullName ?? AppContext.BaseDirectory;
    }
}
