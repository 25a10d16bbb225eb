using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host test</c>, which checks that a worker can log in to a host.</summary>
internal static class HostTestCommand
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Resource.CreateNameArgument();
        var command = new Command(
            "test",
            "Test the connection to a host\nStarts a run in which a worker logs in, and checks sudo, undo and the lockout guard. The exit code is 0 only if the run completes.")
        {
            name,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var id = await HostLoginTester.StartTestAsync(call, call.GetValue(name));
            var exitCode = await RunWatchCommand.WatchSessionAsync(call, id, stopsAtPause: true);
            if (exitCode == ExitCodes.Ok && !call.Printer.IsJson) call.Printer.PrintLine($"Connected to {call.GetValue(name)}.");
            return exitCode;
        });
    }
}
