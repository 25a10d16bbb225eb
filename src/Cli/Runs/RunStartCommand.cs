using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run start</c>, which starts a run and optionally watches it.</summary>
internal static class RunStartCommand
{
    internal static Command Create(CliContext context)
    {
        var request = new SessionRequestOptions();
        var key = new Option<string?>("--idempotency-key")
        {
            Description = "Unique key that makes the command safe to retry. If you repeat the command with the same key, Cavra returns the existing "
                + "run instead of starting another.",
            HelpName = "KEY",
        };
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Watch the run until it finishes. If you press Ctrl-C, the run continues in the background.",
        };
        var exitStatus = RunWatchCommand.CreateExitStatusOption();
        var command = new Command("start", "Start a run of a runbook");
        request.AddToCommand(command);
        command.Add(key);
        command.Add(watch);
        command.Add(exitStatus);
        return command.WithApiHandler(context, "operator", async call =>
        {
            var session = await StartSessionAsync(call, request, call.GetValue(key) ?? CreateIdempotencyKey());
            var id = session.GetInt64OrNull("session_id") ?? throw new CliFailureException("the server's response has no session_id.");
            // When watching with JSON output, print only the events, one per line.
            if (call.GetValue(watch) || call.GetValue(exitStatus))
            {
                if (!call.Printer.IsJson)
                    call.Printer.PrintLine(
                        $"run {id}: {session.GetText("runbook_id")} for {session.GetText("ticket_id")} ({session.GetText("environment_profile")}, {session.GetText("validation_mode")})"
                    );
                return await RunWatchCommand.WatchSessionAsync(call, id, call.GetValue(exitStatus));
            }
            if (call.Printer.TryPrintJson(session)) return ExitCodes.Ok;
            RunShowCommand.PrintSession(call.Printer, session);
            call.Printer.PrintStatus($"watch it with: {call.Context.CommandName} run watch {id}");
            return ExitCodes.Ok;
        });
    }

    // If the outcome is unknown, show the idempotency key. Repeating the command without it would generate a new key and could start a
    // second run.
    private static async Task<JsonElement> StartSessionAsync(ApiCommandContext call, SessionRequestOptions request, string idempotencyKey)
    {
        try
        {
            return await request.SendRequestAsync(call, "/api/v1/executions", idempotencyKey);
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
