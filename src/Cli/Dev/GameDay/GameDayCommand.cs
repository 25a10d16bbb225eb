using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;

namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary><c>cavra gameday</c></summary>
internal static class GameDayCommand
{
    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "gameday",
            "Kill the worker that runs a step, in an installation of its own, and judge what follows. Exit code 0: as expected."
        );
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(
            async (_, stop) =>
            {
                await Requirements.EnsureAsync(context, "gameday");
                var report = new GameDayReport(context.Out);
                report.Tell("an installation with two workers starts");
                // Everything else as in an installation that nobody has configured: what people expect is expected of the defaults.
                await using var scratch = await ScratchInstallation.Start(context, new() { ["CAVRA_WORKERS"] = "2" }, restartsWorkers: false, stop);
                await WorkerLoss.Play(scratch, report, stop);
                return report.Verdict();
            }
        );
        return command;
    }
}
