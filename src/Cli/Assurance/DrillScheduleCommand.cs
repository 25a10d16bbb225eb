using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>Implements <c>cavra assurance schedule</c>, which saves when rollback drills are due and who is notified.</summary>
internal static class DrillScheduleCommand
{
    internal static Command Create(CliContext context)
    {
        var id = new Argument<string>("ID")
        {
            Description = "Name of the drill schedule. If a schedule with this name already exists, it is replaced.",
        };
        var cadence = new Option<string?>("--cadence") { Description = "Drill frequency: daily, weekly, monthly or quarterly", HelpName = "WORD" };
        var next = new Option<string?>("--next")
        {
            Description = "Due date of the next drill (default: calculated from the date of the last drill and --cadence)",
            HelpName = "TIME",
        };
        var last = new Option<string?>("--last") { Description = "Date of the last drill", HelpName = "TIME" };
        var owner = new Option<string?>("--owner") { Description = "Team responsible for the drill", HelpName = "NAME" };
        var title = new Option<string?>("--title") { Description = "Display name of the drill schedule", HelpName = "TEXT" };
        var providers = new Option<string?>("--provider", "-p")
        {
            Description = "Where to send drill reminders, as a comma-separated list of connector types such as slack",
            HelpName = "TYPE",
        };
        var command = new Command(
            "schedule",
            "Create or replace a rollback drill schedule\n"
                + "In a rollback drill, a team practices rolling back a release. Cavra notifies the team when a "
                + "drill is due.") { id, cadence, next, last, owner, title, providers };
        var stringFields = new[] { ("title", title), ("owner", owner), ("cadence", cadence), ("next_drill_at", next), ("last_drill_at", last) };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var stored = await call.Api.PutAsync(
                $"{AssuranceCommands.DrillsPath}/schedules/{Uri.EscapeDataString(call.GetValue(id))}",
                json =>
                {
                    foreach (var (name, option) in stringFields)
                    {
                        if (call.GetValue(option) is { } text) json.WriteString(name, text);
                    }

                    var types = call.GetValue(providers);
                    if (types is null) return;
                    json.WriteStartArray("providers");
                    foreach (var type in types.Split(',')) json.WriteStringValue(type);
                    json.WriteEndArray();
                },
                call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(stored);
            else PrintSchedule(call, stored);
            return ExitCodes.Ok;
        });
    }

    private static void PrintSchedule(ApiCommandContext call, JsonElement stored)
    {
        call.Printer.PrintFields(
            ("schedule", stored.GetText("schedule_id")),
            ("status", stored.GetText("status")),
            ("owner", stored.GetText("owner")),
            ("cadence", stored.GetText("cadence")),
            ("next drill", stored.GetLocalTimeText("next_drill_at")));
    }
}
