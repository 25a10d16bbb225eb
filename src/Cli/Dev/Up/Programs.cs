namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// The paths of the assemblies that <c>cavra up</c> starts. They are found near the CLI, in either the build output or a published
/// directory.
/// </summary>
internal sealed record Programs(string ApiHost, string Silo, string WorkerAgent)
{
    /// <summary>The directory of the built web console, which the API server serves. The directory may not exist.</summary>
    internal string ConsoleFiles => Path.Combine(Path.GetDirectoryName(ApiHost)!, "console");

    internal static Programs Find()
    {
        // artifacts/RUNTIME/bin/Cli/CONFIGURATION/ -> artifacts/RUNTIME/bin/PROJECT/CONFIGURATION/
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        var bin = own.Parent?.Parent?.FullName ?? own.FullName;
        return new Programs(
            Program(own, bin, "ApiHost"),
            Program(own, bin, "Silo"),
            Program(own, bin, "WorkerAgent"));
    }

    private static string Program(DirectoryInfo own, string bin, string project)
    {
        var name = $"Cavra.Actors.{project}.dll";
        string[] places = [Path.Combine(bin, project, own.Name, name), Path.Combine(own.FullName, name)];
        return places.FirstOrDefault(File.Exists)
            ?? throw new CliFailureException(
                $"{name} was not found. To build it, run ./cavra up in a source checkout. Searched: {string.Join(", ", places)}");
    }
}
