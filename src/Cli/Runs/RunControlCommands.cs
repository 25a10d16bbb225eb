using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements the commands that pause, cancel, resume or roll back an active run. Each prints the run's resulting state.</summary>
internal static class RunControlCommands
{
    internal static Command CreatePauseCommand(CliContext context)
    {
        var afterHost = new Option<bool>("--after-host") { Description = "If the run updates hosts one after another (a rolling update), finish all steps on the current host before pausing" };
        var now = new Option<bool>("--now")
        {
            Description = "Stop the running command immediately instead of letting it finish. Changes that the command has made are not rolled back.",
        };
        return CreateControlCommand(
            context,
            "pause",
            "Pause a run\n"
                + "If no step is running, the run pauses immediately. Otherwise, the current step first finishes on the hosts where it has already "
                + "started. To resume the run, use `cavra run resume`.",
            [afterHost, now],
            call => json =>
            {
                if (call.GetValue(now)) json.WriteString("when", "now");
                else if (call.GetValue(afterHost)) json.WriteString("when", "host");
            });
    }

    internal static Command CreateCancelCommand(CliContext context) =>
        CreateControlCommand(context, "cancel", "Cancel a run and stop its current step", [], _ => null);

    internal static Command CreateDirectiveCommand(CliContext context)
    {
        var directive = new Argument<string>("DIRECTIVE")
        {
            Description = "Action to take: retry, resume, rollback or cancel. `retry` runs the failed or rejected step again, along with any steps "
                + "that were rolled back; it does not repeat a failed rollback. `resume` continues with the next step, skipping a failed or rejected one. `rollback` rolls back the "
                + "steps that ran, even if an earlier rollback failed. `cancel` ends the run.",
        };
        directive.AcceptOnlyFromAmong("retry", "resume", "rollback", "cancel");
        return CreateControlCommand(context, "directive", "Resume, retry, roll back or cancel a paused run", [directive], call =>
            json => json.WriteString("directive", call.GetValue(directive))
        );
    }

    /// <summary>Creates a command that sends a fixed directive after <paramref name="check"/> has accepted the run.</summary>
    internal static Command CreateNamedDirectiveCommand(
        CliContext context, string name, string description, string directive, Func<ApiCommandContext, long, Task> check,
        bool failIfRejected = false) =>
        CreateControlCommand(
            context, name, description, [], _ => json => json.WriteString("directive", directive), "directive", check, failIfRejected);

    internal static Command CreateRollbackCommand(CliContext context)
    {
        var step = new Option<int?>("--step", "-s")
        {
            Description = "Roll back only this step (default: all steps that ran, in reverse order)",
            HelpName = "N",
        };
        var conflict = new Option<string?>("--restore-anyway")
        {
            Description = "Overwrite the changes by others that stopped an automatic rollback. The rollback's output shows them, with the conflict's ID.",
            HelpName = "CONFLICT",
        };
        return CreateControlCommand(context, "rollback", "Roll back the changes made by an active run", [step, conflict], call => json =>
        {
            if (call.GetValue(conflict) is { } id) json.WriteString("restore_anyway", id);
            if (call.GetValue(step) is { } number) json.WriteNumber("step_number", number);
        });
    }

    private static Command CreateControlCommand(
        CliContext context, string verb, string description, Symbol[] extraSymbols, Func<ApiCommandContext, Action<Utf8JsonWriter>?> getBodyWriter,
        string? route = null, Func<ApiCommandContext, long, Task>? check = null, bool failIfRejected = false)
    {
        var id = RunCommands.CreateIdArgument();
        var reason = new Option<string?>("--reason", "-r")
        {
            Description = "Reason to record in the run's history. Required in scripts. If you omit it in an interactive terminal, you are prompted for it.",
            HelpName = "TEXT",
        };
        var command = new Command(verb, description) { id };
        foreach (var symbol in extraSymbols)
        {
            if (symbol is Argument argument) command.Add(argument);
            else command.Add((Option)symbol);
        }
        command.Add(reason);
        return command.WithApiHandler(context, "operator", async call =>
        {
            if (check is not null) await check(call, call.GetValue(id));
            var reasonText = call.GetValue(reason) ?? await call.AskOrFailAsync("Reason", "--reason is required.");
            JsonElement session;
            try
            {
                session = await SendAsync(failIfRejected);
            }
            catch (CliFailureException e) when (e.Problem.GetByPath("errors.fail_if_rejected").ValueKind == JsonValueKind.Array)
            {
                // An older server rejects the field, so only the CLI's own check applies.
                session = await SendAsync(false);
            }
            return call.Printer.PrintResponse(session, () => RunShowCommand.PrintSession(call, session));

            Task<JsonElement> SendAsync(bool withRejectionCheck) => call.Api.PostAsync(
                BriefResponseReader.GetCommandPath(call, RunCommands.GetSessionPath(call.GetValue(id), "/" + (route ?? verb))),
                json =>
                {
                    getBodyWriter(call)?.Invoke(json);
                    if (withRejectionCheck) json.WriteBoolean("fail_if_rejected", true);
                    json.WriteString("reason", reasonText);
                },
                RunStartCommand.CreateIdempotencyKey(),
                call.CancellationToken);
        });
    }
}
