using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;

namespace Cavra.Actors.Cli.Dev.StaticConsole;

/// <summary>Implements <c>cavra console</c>, which opens the web console or exports a static demo of it.</summary>
internal static class ConsoleCommand
{
    internal static Command Create(CliContext context)
    {
        var folder = new Option<string?>("--static")
        {
            Description = "Instead of opening the console, export a static demo with sample data to this directory. If the directory exists, it must be "
                + "empty or contain an earlier export.",
            HelpName = "DIR",
        };
        var command = new Command("console", "Open the web console in your browser") { folder };
        ConnectionOptions.AddToCommand(command, context);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(folder) is not { } path)
            {
                ConsoleLinks.Open(context, new ConnectionResolver(context, ConnectionOptions.Read(parsed), "").SelectServer().Server.AbsoluteUri);
                return ExitCodes.Ok;
            }
            var target = Path.GetFullPath(path, context.CurrentDirectory);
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
