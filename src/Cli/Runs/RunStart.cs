using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run start</c>, which starts a run and optionally watches it.</summary>
internal static class RunStart
{
    internal static Command Create(CliContext context)
    {
        var request = new RunRequest();
        var key = new Option<string?>("--idempotency-key")
        {
            Description = "Idempotency key. Repeating a request with the same key returns the existing run.",
            HelpName = "KEY",
        };
        var watch = new Option<bool>("--watch", "-w") { Description = "Watch the run until it finishes (Ctrl-C stops watching, not the run)" };
        var exitStatus = RunWatch.ExitStatus();
        var command = new Command("start", "Start a run");
        request.AddTo(command);
        command.Add(key);
        command.Add(watch);
        command.Add(exitStatus);
        return command.Acting(context, "operator", async call =>
        {
            var session = await Start(call, request, call.Value(key) ?? NewKey());
            var id = session.Number("session_id") ?? throw new CliFailureException("the server's response has no session_id.");
            // When watching with JSON output, print only the events, one per line.
            if (call.Value(watch) || call.Value(exitStatus))
            {
                if (!call.Printer.Json)
                    call.Printer.Line(
                        $"run {id}: {session.Text("runbook_id")} for {session.Text("ticket_id")} ({session.Text("environment_profile")}, {session.Text("validation_mode")})"
                    );
                return await RunWatch.FollowAsync(call, id, call.Value(exitStatus));
            }
            if (call.Printer.WroteJson(session)) return ExitCodes.Ok;
            RunShow.Print(call.Printer, session);
            call.Printer.Remark($"watch it with: {call.Context.CommandName} run watch {id}");
            return ExitCodes.Ok;
        });
    }

    // If the outcome is unknown, show the idempotency key. Repeating the command without it would generate a new key and could start a
    // second run.
    private static async Task<JsonElement> Start(ApiCall call, RunRequest request, string key)
    {
        try
        {
            return await request.Post(call, "/api/v1/executions", key);
        }
        catch (NoVerdictException e)
        {
            throw new CliFailureException(
                $"{e.Message}\n  The run may have started anyway, or may still start. Check with `{ThisCommand.Name} run list`. To retry safely, add "
                    + $"--idempotency-key {key}"
            );
        }
    }

    /// <summary>Generates an idempotency key, so that a request that is resent is applied only once.</summary>
    internal static string NewKey() => "cli-" + Guid.NewGuid().ToString("N");
}
