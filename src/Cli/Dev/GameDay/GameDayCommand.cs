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
            "Test recovery from a worker failure\nStarts a temporary instance, kills the worker that is running a step, and checks the recovery. "
                + "Exits with 0 if all checks pass."
        );
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(
            async (_, stop) =>
            {
                await Requirements.EnsureAsync(context, "gameday");
                var report = new GameDayReport(context.Out);
                report.Tell("starting a temporary instance with two workers");
                // Everything else as in an installation that nobody has configured: what people expect is expected of the defaults.
                await using var scratch = await ScratchInstallation.Start(context, new() { ["CAVRA_WORKERS"] = "2" }, restartsWorkers: false, stop);
                await WorkerLoss.Play(scratch, report, stop);
                return report.Verdict();
            }
        );
        return command;
    }
}
