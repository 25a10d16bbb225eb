using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements the commands that pause, cancel, resume or roll back an active run. Each prints the run's resulting state.</summary>
internal static class RunControl
{
    internal static Command Pause(CliContext context)
    {
        var afterHost = new Option<bool>("--after-host") { Description = "In a rolling update, finish all steps on the current host before pausing" };
        var now = new Option<bool>("--now") { Description = "Also stop the running command, without rolling back" };
        return Steering(
            context,
            "pause",
            "Pause a run\nA waiting run pauses immediately. Otherwise, the current step finishes on the hosts where it has already started. To continue, use "
                + "cavra run directive ID resume.",
            [afterHost, now],
            call => json =>
            {
                if (call.Value(now)) json.WriteString("when", "now");
                else if (call.Value(afterHost)) json.WriteString("when", "host");
            });
    }

    internal static Command Cancel(CliContext context) =>
        Steering(context, "cancel", "Cancel a run and stop its current step", [], _ => null);

    internal static Command Directive(CliContext context)
    {
        var directive = new Argument<string>("DIRECTIVE")
        {
            Description = "Action to take: retry (rerun the failed or rejected step and any rolled-back steps, but never a rollback), resume "
                + "(continue with the next step), rollback (roll back the steps that ran, even after a failed rollback) or cancel",
        };
        directive.AcceptOnlyFromAmong("retry", "resume", "rollback", "cancel");
        return Steering(context, "directive", "Resume, retry, roll back or cancel a paused run", [directive], call =>
            json => json.WriteString("directive", call.Value(directive))
        );
    }

    internal static Command Rollback(CliContext context)
    {
        var step = new Option<int?>("--step", "-s")
        {
            Description = "Roll back only this step (default: all steps that ran, in reverse order)",
            HelpName = "N",
        };
        return Steering(context, "rollback", "Roll back the changes made by an active run", [step], call => json =>
        {
            if (call.Value(step) is { } number) json.WriteNumber("step_number", number);
        });
    }

    private static Command Steering(CliContext context, string verb, string description, Symbol[] own, Func<ApiCall, Action<Utf8JsonWriter>?> members)
    {
        var id = RunCommands.Id();
        var reason = new Option<string>("--reason", "-r")
        {
            Description = "Reason, recorded in the run's history",
            Required = true,
            HelpName = "TEXT",
        };
        var command = new Command(verb, description) { id };
        foreach (var symbol in own)
        {
            if (symbol is Argument argument) command.Add(argument);
            else command.Add((Option)symbol);
        }
        command.Add(reason);
        return command.Acting(context, "operator", async call =>
        {
            var session = await call.Api.PostAsync(
                RunCommands.Path(call.Value(id), "/" + verb),
                json =>
                {
                    members(call)?.Invoke(json);
                    json.WriteString("reason", call.Value(reason));
                },
                RunStart.NewKey(),
                call.Stop);
            return call.Printer.Answer(session, () => RunShow.Print(call.Printer, session));
        });
    }
}
