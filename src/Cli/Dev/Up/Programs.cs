namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Where the programs lie that <c>up</c> starts: beside this one, in the build's output or in a published folder.</summary>
internal sealed record Programs(string ApiHost, string Silo, string WorkerAgent)
{
    /// <summary>The built console, which the API host serves; the folder may be missing.</summary>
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
