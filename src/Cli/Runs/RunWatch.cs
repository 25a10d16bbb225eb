using Cavra.Actors.Cli.Terminal;
using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run watch</c>, which streams a run's events until the run finishes.</summary>
internal static class RunWatch
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var exitStatus = ExitStatus();
        var since = new Option<long>("--since") { Description = "Show only events after this event ID", HelpName = "EVENT" };
        var command = new Command(
            "watch",
            "Watch a run until it finishes\nCtrl-C stops watching, not the run. With -o json, prints one event per line."
        )
        {
            id,
            exitStatus,
            since,
        };
        return command.Acting(context, "viewer", call => FollowAsync(call, call.Value(id), call.Value(exitStatus), call.Value(since)));
    }

    internal static Option<bool> ExitStatus() =>
        new("--exit-status") { Description = "Exit with the run's status, and stop watching if the run pauses. " + ExitCodes.Help };

    internal static async Task<int> FollowAsync(ApiCall call, long id, bool exitStatus, long since = 0)
    {
        var first = await call.Api.GetAsync(RunCommands.Path(id), call.Stop);
        var watched = new WatchedRun(first, since);
        await using var view = WatchView.For(call, watched);
        var watcher = new RunWatcher(call, watched, view, leaveWhenPaused: exitStatus);
        try
        {
            await watcher.FollowAsync();
        }
        catch (OperationCanceledException) when (call.Stop.IsCancellationRequested)
        {
            await view.CloseAsync();
            call.Printer.Remark(
                $"stopped watching; run {id} is still active. Watch again: {ThisCommand.Name} run watch {id}   Cancel: {ThisCommand.Name} run cancel "
                    + $"{id} --reason ...");
            return exitStatus ? ExitCodes.GoesOn : ExitCodes.Ok;
        }
        await view.CloseAsync();
        foreach (var warning in watched.LeaseWarnings) call.Printer.Remark(warning);
        if (!call.Printer.Json) call.Printer.Line(watched.Verdict());
        return exitStatus ? ExitCodes.Mirror(watched.State) : ExitCodes.Ok;
    }
}
