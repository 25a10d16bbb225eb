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
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(
            async (_, cancellationToken) =>
            {
                await SystemDependencyInstaller.EnsureInstalledAsync(context, "gameday");
                var report = new GameDayReporter(context.Out);
                report.PrintProgress("starting a temporary instance with two workers");
                // Leave all other settings at their defaults, because the checks must pass on an unconfigured instance.
                await using var scratch = await TemporaryInstallation.StartAsync(
                    context, new() { ["CAVRA_WORKERS"] = "2" }, restartsWorkers: false, cancellationToken);
                await WorkerLossScenario.RunAsync(scratch, report, cancellationToken);
                return report.PrintSummary();
            }
        );
        return command;
    }
}
