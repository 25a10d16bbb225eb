namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// The paths of the assemblies that <c>cavra up</c> starts. They are found near the CLI, in either the build output or a published
/// directory.
/// </summary>
internal sealed record ServerAssemblyPaths(string ApiHost, string Silo, string WorkerAgent)
{
    /// <summary>The directory of the built web console, which the API server serves. The directory may not exist.</summary>
    internal string ConsoleDirectory => Path.Combine(Path.GetDirectoryName(ApiHost)!, "console");

    internal static ServerAssemblyPaths LocateAssemblies()
    {
        // artifacts/RUNTIME/bin/Cli/CONFIGURATION/ -> artifacts/RUNTIME/bin/PROJECT/CONFIGURATION/
        var cliDirectory = new DirectoryInfo(AppContext.BaseDirectory);
        var bin = cliDirectory.Parent?.Parent?.FullName ?? cliDirectory.FullName;
        return new ServerAssemblyPaths(
            FindAssembly(cliDirectory, bin, "ApiHost"),
            FindAssembly(cliDirectory, bin, "Silo"),
            FindAssembly(cliDirectory, bin, "WorkerAgent"));
    }

    private static string FindAssembly(DirectoryInfo cliDirectory, string bin, string project)
    {
        var name = $"Cavra.Actors.{project}.dll";
        string[] candidates = [Path.Combine(bin, project, cliDirectory.Name, name), Path.Combine(cliDirectory.FullName, name)];
        return candidates.FirstOrDefault(File.Exists)
            ?? throw new CliFailureException(
                $"{name} was not found. To build it, run ./cavra up in a source checkout. Searched: {string.Join(", ", candidates)}");
    }
}
