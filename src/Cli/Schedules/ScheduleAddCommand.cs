using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule add</c>, which creates or replaces a schedule.</summary>
internal static class ScheduleAddCommand
{
    internal static Command Create(CliContext context)
    {
        var name = ScheduleCommands.Resource.CreateNameArgument();
        var rule = new ScheduleTimingOptions();
        var runbook = new Option<string>("--runbook") { Description = "Runbook to start", Required = true, HelpName = "ID" };
        var ticket = new Option<string?>("--ticket", "-t") { Description = "Ticket ID for the runs (default: SCHEDULE-NAME)", HelpName = "ID" };
        var profile = new Option<string?>("--profile", "-p")
        {
            Description = "Environment profile (default: the strictest profile, if the runbook has only one environment)",
            HelpName = "PROFILE",
        };
        var mode = new Option<string?>("--mode", "-m") { Description = "Approval mode (default: set by the policy)", HelpName = "MODE" };
        var inputs = new Option<string[]>("--input", "-i")
        {
            Description = "Runbook input, as in cavra run start (repeatable)",
            HelpName = "NAME=VALUE",
        };
        var reason = new Option<string?>("--reason") { Description = "Reason for the runs, shown to approvers", HelpName = "TEXT" };
        var catchUp = new Option<string?>("--catch-up")
        {
            Description = "How to handle runs missed while the server was down",
            HelpName = "skip|once",
        };
        catchUp.AcceptOnlyFromAmong("skip", "once");
        var lateness = new Option<string?>("--max-lateness")
        {
            Description = "Maximum delay for a missed run with --catch-up once (default: 1d)",
            HelpName = "2h",
        };
        var readOnly = new Option<bool>("--only-reads") { Description = "Run only the read-only steps, to check that the runbook still works" };
        var replace = new Option<bool>("--replace") { Description = "Replace an existing schedule with this name" };
        var command = new Command("add", "Add a schedule") { name, runbook, ticket, profile, mode, inputs, reason };
        rule.AddToCommand(command);
        foreach (var option in (Option[])[readOnly, catchUp, lateness, replace]) command.Add(option);
        return command.WithApiHandler(context, "operator", async call =>
        {
            var writeTiming = rule.CreateBodyWriter(call);
            var values = await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(runbook), call.GetValue(inputs) ?? []);
            var stored = await call.Api.PutAsync(ScheduleCommands.Resource.GetResourcePath(call.GetValue(name)), json =>
            {
                json.WriteString("runbook_id", call.GetValue(runbook));
                json.WriteString("ticket_id", call.GetValue(ticket));
                json.WriteString("environment_profile", call.GetValue(profile));
                json.WriteString("validation_mode", call.GetValue(mode));
                json.WriteString("reason", call.GetValue(reason));
                json.WriteString("catch_up", call.GetValue(catchUp));
                json.WriteString("max_lateness", call.GetValue(lateness));
                if (call.GetValue(readOnly)) json.WriteBoolean("only_reads", true);
                json.WriteStartObject("inputs");
                foreach (var (input, value) in values)
                {
                    json.WritePropertyName(input);
                    value.WriteTo(json);
                }

                json.WriteEndObject();
                writeTiming(json);
                if (!call.GetValue(replace)) json.WriteNumber("version", 0);
            }, call.CancellationToken);
            return ScheduleCommands.PrintSchedule(call, stored);
        });
    }
}
