using System.CommandLine;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;

namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>Implements <c>cavra gameday</c>, which tests recovery from a worker failure on a temporary instance.</summary>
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
                // Leave all other settings at their defaults, because the checks must pass on an unconfigured instance.
                await using var scratch = await ScratchInstallation.Start(context, new() { ["CAVRA_WORKERS"] = "2" }, restartsWorkers: false, stop);
                await WorkerLoss.Play(scratch, report, stop);
                return report.Verdict();
            }
        );
        return command;
    }
}
