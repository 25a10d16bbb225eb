using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule add</c>, which creates or replaces a schedule.</summary>
internal static class ScheduleAdd
{
    internal static Command Create(CliContext context)
    {
        var name = ScheduleCommands.Kind.Name();
        var rule = new ScheduleRule();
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
        var reads = new Option<bool>("--only-reads") { Description = "Run only the read-only steps, to check that the runbook still works" };
        var replace = new Option<bool>("--replace") { Description = "Replace an existing schedule with this name" };
        var command = new Command("add", "Add a schedule") { name, runbook, ticket, profile, mode, inputs, reason };
        rule.AddTo(command);
        foreach (var option in (Option[])[reads, catchUp, lateness, replace]) command.Add(option);
        return command.Acting(context, "operator", async call =>
        {
            var dates = rule.Fields(call);
            var values = await RunInputs.Read(call, call.Value(runbook), call.Value(inputs) ?? []);
            var stored = await call.Api.PutAsync(ScheduleCommands.Kind.Path(call.Value(name)), json =>
            {
                json.WriteString("runbook_id", call.Value(runbook));
                json.WriteString("ticket_id", call.Value(ticket));
                json.WriteString("environment_profile", call.Value(profile));
                json.WriteString("validation_mode", call.Value(mode));
                json.WriteString("reason", call.Value(reason));
                json.WriteString("catch_up", call.Value(catchUp));
                json.WriteString("max_lateness", call.Value(lateness));
                if (call.Value(reads)) json.WriteBoolean("only_reads", true);
                json.WriteStartObject("inputs");
                foreach (var (input, value) in values)
                {
                    json.WritePropertyName(input);
                    value.WriteTo(json);
                }

                json.WriteEndObject();
                dates(json);
                if (!call.Value(replace)) json.WriteNumber("version", 0);
            }, call.Stop);
            return ScheduleCommands.Print(call, stored);
        });
    }
}
