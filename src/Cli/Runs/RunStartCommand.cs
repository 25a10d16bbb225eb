using System.CommandLine;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run start</c> and <c>rerun</c>, which start a run and optionally watch it.</summary>
internal static class RunStartCommand
{
    internal delegate Task<SessionView> RunStarter(ApiCommandContext call, string idempotencyKey);

    internal static Command Create(CliContext context) =>
        AddStartOptions(context, new Command("start", "Run a runbook"), new SessionRequestOptions());

    internal static Command CreateRerunCommand(CliContext context) => AddStartOptions(
        context,
        new Command(
            "rerun",
            "Start a new run with the settings of an earlier one\n"
                + "The new run has the same ticket, profile, approval mode and inputs, and uses the latest version of the runbook. Earlier approvals "
                + "do not carry over."),
        new SessionRequestOptions { EarlierRun = RunCommands.CreateIdArgument() });

    private static Command AddStartOptions(CliContext context, Command command, SessionRequestOptions request)
    {
        request.AddToCommand(command);
        return AddStartHandler(context, command, request.StartAsync);
    }

    internal static Command AddStartHandler(CliContext context, Command command, RunStarter start, bool shouldShowRequest = false)
    {
        var key = new Option<string?>("--idempotency-key")
        {
            Description = "Unique key that makes the command safe to retry. If you repeat the command with the same key, Cavra returns the existing "
                + "run instead of starting another.",
            HelpName = "KEY",
        };
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Watch the run until it finishes, and exit with its outcome. Without a terminal, also stop at a pause. "
                + "If you press Ctrl-C, the run continues in the background.",
        };
        var exitStatus = RunWatchCommand.CreateExitStatusOption();
        var web = new Option<bool>(ConsoleLinks.OptionName) { Description = "Open the new run in the console" };
        foreach (var option in (Option[])[key, watch, exitStatus, web]) command.Add(option);
        return command.WithApiHandler(context, "operator", async call =>
        {
            var session = await StartSessionAsync(call, start, call.GetValue(key) ?? CreateIdempotencyKey());
            var id = session.SessionId;
            if (id == 0) throw new CliFailureException("the server's response has no session_id.");
            var isWatched = call.GetValue(watch) || call.GetValue(exitStatus);
            JobUndoStarter.PrintWarnings(call, session, isRequestShown: shouldShowRequest && !isWatched && call.IsInteractive);
            var url = ConsoleLinks.GetRunUrl(call, id);
            if (call.GetValue(web) && !context.OpenBrowser(url)) call.Printer.PrintStatus($"no browser is available to open {url}");
            // When watching with JSON output, print only the events, one per line.
            if (isWatched)
            {
                if (!call.Printer.IsJson)
                {
                    call.Printer.PrintLine($"run {id}: {session.RunbookId} for {session.TicketId} "
                        + $"({EnvironmentProfileSelector.FormatEnvironment(session.EnvironmentProfile)}, {ApprovalModeReader.GetMode(session)})");
                    call.Printer.PrintStatus("console: " + url);
                }
                return await RunWatchCommand.WatchSessionAsync(call, id, call.GetValue(exitStatus));
            }
            if (shouldShowRequest)
            {
                TicketNotice.Print(call, session);
                await SubmittedRequestPrinter.PrintAsync(call, session);
                // Scripts rely on exit code 0 unless they watch the run.
                return ExitCodes.Ok;
            }
            if (call.Printer.TryPrintJson(session)) return ExitCodes.Ok;
            RunShowCommand.PrintSession(call, session);
            call.Printer.PrintStatus($"watch it with: {call.Context.CommandName} run watch {id}");
            return ExitCodes.Ok;
        });
    }

    // If the outcome is unknown, show the idempotency key. Repeating the command without it would generate a new key and could start a
    // second run.
    private static async Task<SessionView> StartSessionAsync(ApiCommandContext call, RunStarter start, string idempotencyKey)
    {
        try
        {
            return await start(call, idempotencyKey);
        }
        catch (UnknownOutcomeException e)
        {
            throw new CliFailureException(
                $"{e.Message}\n  The run may have started anyway, or may still start. Check with `{CliExecutable.Name} run list`. To retry safely, add "
                    + $"--idempotency-key {idempotencyKey}"
            );
        }
    }

    /// <summary>Generates an idempotency key, so that a request that is resent is applied only once.</summary>
    internal static string CreateIdempotencyKey() => "cli-" + Guid.NewGuid().ToString("N");
}
