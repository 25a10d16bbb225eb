using System.CommandLine;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Implements <c>cavra up</c>, which runs a local instance in the foreground.</summary>
internal static class UpCommand
{
    internal static Command Create(CliContext context)
    {
        var config = new Option<string?>("--config") { Description = "JSON settings file; environment variables take precedence", HelpName = "FILE" };
        var command = new Command("up",
            "Start a local instance\nRuns PostgreSQL, the server and local workers in the foreground. Press Ctrl-C to stop them.")
        {
            config,
        };
        command.Aliases.Add("api");
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(async parsed =>
        {
            var settings = UpSettings.Read(context, parsed.GetValue(config));
            await Requirements.EnsureAsync(context, "up");
            var programs = Programs.Find();
            using var held = UpLock.TryTake(settings.Data)
                ?? throw new CliFailureException(
                    $"an instance is already running in {settings.Data.Root}{Process(settings.Data)}. Stop it with {context.CommandName} down, or "
                        + $"use another data directory: CAVRA_DATA=DIR {context.CommandName} up"
                );
            await Leftovers.StopAsync(context, settings.Data);
            Ports.MustBeFree("CAVRA_API_PORT", settings.ApiPort);
            Ports.MustBeFree("CAVRA_AGENT_PORT", settings.AgentPort);
            using var supervisor = new Supervisor(context, new LocalInstallation(context, settings, programs));
            return await supervisor.RunAsync();
        });
        return command;
    }

    private static string Process(DataDirectory data) => PidsFile.Read(data.PidsFile) is { Up: > 0 } pids ? $" (process {pids.Up})" : "";
}
