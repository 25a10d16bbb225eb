using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements the commands that pause, cancel, resume or roll back an active run. Each prints the run's resulting state.</summary>
internal static class RunControlCommands
{
    private delegate Task<SessionView> ControlRequestSender(ApiCommandContext call, long id, string reason);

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
            (call, id, reason) => call.Client.Executions[id].Pause.PostAsync(
                new PauseRequest { When = call.GetValue(now) ? "now" : call.GetValue(afterHost) ? "host" : null, Reason = reason },
                new() { View = BriefResponseReader.GetCommandView(call) },
                call.CancellationToken));
    }

    internal static Command CreateCancelCommand(CliContext context) =>
        CreateControlCommand(context, "cancel", "Cancel a run and stop its current step", [], (call, id, reason) =>
            call.Client.Executions[id].Cancel.PostAsync(
                new CancelRequest { Reason = reason }, new() { View = BriefResponseReader.GetCommandView(call) }, call.CancellationToken));

    internal static Command CreateDirectiveCommand(CliContext context)
    {
        var directive = new Argument<string>("DIRECTIVE")
        {
            Description = "Action to take: retry, resume, rollback or cancel. `retry` runs the failed or rejected step again, along with any steps "
                + "that were rolled back; it does not repeat a failed rollback. `resume` continues with the next step, skipping a failed or rejected one. `rollback` rolls back the "
                + "steps that ran, even if an earlier rollback failed. `cancel` ends the run.",
        };
        directive.AcceptOnlyFromAmong("retry", "resume", "rollback", "cancel");
        return CreateControlCommand(context, "directive", "Resume, retry, roll back or cancel a paused run", [directive], (call, id, reason) =>
            SendDirectiveAsync(call, id, call.GetValue(directive), reason, failIfRejected: false), LockTakeoverHints.WarnIfTakenOverAsync);
    }

    /// <summary>Creates a command that sends a fixed directive after <paramref name="check"/> has accepted the run.</summary>
    internal static Command CreateNamedDirectiveCommand(
        CliContext context, string name, string description, string directive, Func<ApiCommandContext, long, Task> check,
        bool failIfRejected = false) =>
        CreateControlCommand(
            context, name, description, [], (call, id, reason) => SendDirectiveAsync(call, id, directive, reason, failIfRejected), check);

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
        return CreateControlCommand(context, "rollback", "Roll back the changes made by an active run", [step, conflict], (call, id, reason) =>
            call.Client.Executions[id].Rollback.PostAsync(
                new RollbackRequest { RestoreAnyway = call.GetValue(conflict), StepNumber = call.GetValue(step), Reason = reason },
                new() { View = BriefResponseReader.GetCommandView(call) },
                call.CancellationToken),
            LockTakeoverHints.WarnIfTakenOverAsync);
    }

    internal static Command CreateTakeoverCommand(CliContext context)
    {
        var confirmEnded = new Option<bool>("--confirm-ended")
        {
            Description = "Confirm that the paused run's command has ended. Required if its outcome is unknown.",
        };
        return CreateControlCommand(
            context,
            "takeover",
            "Let a waiting run take over the lock of a paused run\nPass the ID of the waiting run. Its approval shows the takeover.",
            [confirmEnded],
            (call, id, reason) => call.Client.Executions[id].Takeover.PostAsync(
                new TakeoverRequest { ConfirmEnded = call.GetValue(confirmEnded), Reason = reason },
                new() { View = BriefResponseReader.GetCommandView(call) },
                call.CancellationToken));
    }

    private static Task<SessionView> SendDirectiveAsync(ApiCommandContext call, long id, string directive, string reason, bool failIfRejected) =>
        call.Client.Executions[id].Directive.PostAsync(
            new DirectiveRequest { Directive = directive, FailIfRejected = failIfRejected ? true : null, Reason = reason },
            new() { View = BriefResponseReader.GetCommandView(call) },
            call.CancellationToken);

    private static Command CreateControlCommand(
        CliContext context, string verb, string description, Symbol[] extraSymbols, ControlRequestSender send,
        Func<ApiCommandContext, long, Task>? check = null)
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
            var reasonText = call.GetValue(reason) ?? await call.AskOrFailAsync("Reason", "--reason");
            var session = await send(call, call.GetValue(id), reasonText);
            return call.Printer.PrintResponse(session, () => RunShowCommand.PrintSession(call, session));
        });
    }
}
