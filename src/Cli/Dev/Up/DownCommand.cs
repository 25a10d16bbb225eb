using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Implements <c>cavra down</c>, which stops the local instance.</summary>
internal static class DownCommand
{
    // Longer than the slowest graceful shutdown (workers 10 s, API 30 s, PostgreSQL 20 s).
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(75);

    internal static Command Create(CliContext context)
    {
        var command = new Command("down", "Stop the local instance");
        command.SetAction(async _ =>
        {
            var data = ApiTarget.FindData(context);
            await DemoRemoval.StopAsync(context, data);
            if (PidsFile.Read(data.PidsFile) is { } pids && OwnProcesses.HasUp(data, pids.Up))
            {
                Signals.Send(pids.Up, Signals.Terminate);
                if (!await Signals.EndedAsync(() => Signals.IsCavra(pids.Up), Patience, context))
                    throw new CliFailureException(
                        $"`up` (process {pids.Up}) did not stop within {Patience.TotalSeconds:0} s. Kill it, then run {context.CommandName} down "
                            + "again."
                    );
                await context.Out.WriteLineAsync($"cavra: stopped ({data.Root})");
                return ExitCodes.Ok;
            }
            using var held = Directory.Exists(data.Root) ? UpLock.TryTake(data) : null;
            var stopped = held is null ? 0 : await Leftovers.StopAsync(context, data);
            await context.Out.WriteLineAsync(
                stopped > 0 ? $"cavra: stopped {stopped} process(es) ({data.Root})" : $"cavra: nothing is running ({data.Root})"
            );
            return ExitCodes.Ok;
        });
        return command;
    }
}
