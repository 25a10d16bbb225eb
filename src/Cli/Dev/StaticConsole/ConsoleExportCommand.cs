using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;

namespace Cavra.Actors.Cli.Dev.StaticConsole;

/// <summary>Implements <c>cavra console --static DIR</c>, which exports a static demo of the web console.</summary>
internal static class ConsoleExportCommand
{
    internal static Command Create(CliContext context)
    {
        var folder = new Option<string>("--static")
        {
            Description = "Output directory. If the directory already exists, it must be empty or contain an earlier export.",
            Required = true,
            HelpName = "DIR",
        };
        var command = new Command("console", "Export a static demo of the web console with sample data") { folder };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var target = Path.GetFullPath(parsed.GetValue(folder)!, context.CurrentDirectory);
            try
            {
                await StaticConsoleExporter.ExportAsync(ServerAssemblyPaths.LocateAssemblies().ConsoleDirectory, target, cancellationToken);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CliFailureException($"cannot write {target}: {e.Message}");
            }

            await context.Out.WriteLineAsync($"{target}\nto view it, run: python3 -m http.server --bind 127.0.0.1 --directory {target}");
            return ExitCodes.Ok;
        });
        return command;
    }
}
