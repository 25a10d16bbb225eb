namespace Cavra.Actors.Cli.Terminal;

internal static class ProgramFinder
{
    /// <summary>Returns the program's file on the user's PATH, or null.</summary>
    internal static string? Find(CliContext context, string name)
    {
        var folders = (context.GetVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        var fileName = OperatingSystem.IsWindows() ? name + ".exe" : name;
        return folders.Select(folder => Path.Combine(folder, fileName)).FirstOrDefault(File.Exists);
    }
}
