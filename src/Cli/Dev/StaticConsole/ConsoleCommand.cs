using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;

namespace Cavra.Actors.Cli.Dev.StaticConsole;

/// <summary><c>cavra console --static DIR</c></summary>
internal static class ConsoleCommand
{
    internal static Command Create(CliContext context)
    {
        var folder = new Option<string>("--static")
        {
            Description = "The folder to write; new, empty, or with an earlier demo.",
            Required = true,
            HelpName = "DIR",
        };
        var command = new Command("console", "Write the console with made-up data as plain files, which any web server can show.") { folder };
        command.SetAction(async (parsed, stop) =>
        {
            var target = Path.GetFullPath(parsed.GetValue(folder)!, context.CurrentDirectory);
            try
            {
                await DemoFiles.WriteAsync(Programs.Find().ConsoleFiles, target, stop);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CliFailureException($"cannot write {target}: {e.Message}");
            }

            await context.Out.WriteLineAsync($"{target}\nlook at it with: python3 -m http.server --bind 127.0.0.1 --directory {target}");
            return ExitCodes.Ok;
        });
        return command;
    }
}
