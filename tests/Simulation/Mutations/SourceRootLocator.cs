namespace Cavra.Actors.Simulation;

/// <summary>Locates the root of the repository that this assembly was built from.</summary>
internal static class SourceRootLocator
{
    public static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        return folder?.FullName ?? throw new MutationException("no Cavra.Actors.sln above " + AppContext.BaseDirectory);
    }
}
