using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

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
        return command.WithApiHandler(context, "operator", async call =>
        {
            var request = new DrillScheduleRequest
            {
                Title = call.GetValue(title),
                Owner = call.GetValue(owner),
                Cadence = call.GetValue(cadence),
                NextDrillAt = call.GetValue(next),
                LastDrillAt = call.GetValue(last),
                Providers = call.GetValue(providers)?.Split(','),
            };
            var schedules = call.Client.Runtime.GoPilot.RollbackDrillNotifications.Schedules;
            var stored = await schedules[call.GetValue(id)].PutAsync(request, call.CancellationToken);
            return call.Printer.PrintResponse(stored, () => PrintSchedule(call, stored));
        });
    }

    private static void PrintSchedule(ApiCommandContext call, DrillScheduleView stored)
    {
        call.Printer.PrintFields(
            ("schedule", stored.ScheduleId),
            ("status", stored.Status),
            ("owner", stored.Owner),
            ("cadence", stored.Cadence),
            ("next drill", stored.NextDrillAt.ToLocalTimeText()));
    }
}
