using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Cli.Dev.Demo.Kube;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Implements <c>cavra down</c>, which stops the local instance.</summary>
internal static class DownCommand
{
    // Longer than the slowest graceful shutdown (workers 10 s, API 30 s, PostgreSQL 20 s).
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(75);

    internal static Command Create(CliContext context)
    {
        var command = new Command("down", "Stop the local instance");
        command.SetAction(async _ =>
        {
            var data = ApiConnectionSettings.FindDataDirectory(context);
            await DemoHostCleanup.TryStopAsync(context, data);
            await DemoKubeLauncher.TryStopAsync(context, data);
            await DemoDatabaseServer.TryStopAsync(context, data);
            if (PidsFile.Read(data.PidsFilePath) is { } pids && ProcessOwnershipChecker.IsInstanceSupervisor(data, pids.Up))
            {
                PosixProcessHelper.SendSignal(pids.Up, PosixProcessHelper.SigTerm);
                if (!await PosixProcessHelper.WaitForExitAsync(() => PosixProcessHelper.IsCavraCliProcess(pids.Up), ShutdownTimeout, context))
                    throw new CliFailureException(
                        $"`up` (process {pids.Up}) did not stop within {ShutdownTimeout.TotalSeconds:0} s. Kill it, then run {context.CommandName} down "
                            + "again."
                    );
                await context.Out.WriteLineAsync($"cavra: stopped ({data.Root})");
                return ExitCodes.Ok;
            }
            using var instanceLock = Directory.Exists(data.Root) ? DataDirectoryLock.TryAcquire(data) : null;
            var stopped = instanceLock is null ? 0 : await OrphanedProcessCleaner.StopOrphansAsync(context, data);
            await context.Out.WriteLineAsync(
                stopped > 0 ? $"cavra: stopped {stopped} process(es) ({data.Root})" : $"cavra: nothing is running ({data.Root})"
            );
            return ExitCodes.Ok;
        });
        return command;
    }
}
