using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Retention;

/// <summary>
/// Implements <c>cavra retention</c>, which shows how old run data is removed and manages legal holds (see docs/guides/evidence.md).
/// </summary>
internal static class RetentionCommands
{
    internal static Command Create(CliContext context) => new("retention", "Manage data retention and legal holds")
    {
        CreateStatusCommand(context),
        CreatePlanCommand(context),
        CreateListHoldsCommand(context),
        CreatePlaceHoldCommand(context),
        CreateLiftHoldCommand(context),
    };

    private static Command CreateStatusCommand(CliContext context) =>
        new Command(
            "status",
            "Show the data retention rules and the cleanup status of expired data").WithApiHandler(context, "auditor", async call =>
        {
            var status = await call.Client.Retention.GetAsync(call.CancellationToken);
            if (call.Printer.TryPrintJson(status)) return ExitCodes.Ok;
            var sweep = status.LastSweep;
            call.Printer.PrintFields(
                ("retention", status.Enabled ? "on" : "off: data is kept indefinitely"),
                ("holds", status.Holds.ToText()),
                (
                    "last cleanup",
                    !sweep.Exists ? "none yet"
                    : sweep.EndedAt is not null ? $"finished {sweep.EndedAt.ToLocalTimeText()}"
                    : $"running since {sweep.BeganAt.ToLocalTimeText()}"
                ),
                ("archived", sweep.Exists ? sweep.Archived.ToText() : ""),
                ("output removed", sweep.Exists ? sweep.OutputRemoved.ToText() : ""),
                ("events removed", sweep.Exists ? sweep.EventsRemoved.ToText() : ""),
                ("problem", sweep.Problem));
            call.Printer.PrintTable(
                status.Rules,
                "",
                new("ENVIRONMENT", r => r.Environment),
                new("OUTPUT", r => FormatRetentionPeriod(r.OutputDays)),
                new("EVENTS", r => FormatRetentionPeriod(r.EventsDays)));
            return sweep.Problem.Length > 0 ? ExitCodes.Failed : ExitCodes.Ok;
        });

    private static Command CreatePlanCommand(CliContext context) =>
        new Command("plan", "Preview which expired data the retention rules would delete in the next cleanup").WithApiHandler(context, "auditor", async call =>
        {
            var plan = await call.Client.Retention.Plan.GetAsync(call.CancellationToken);
            if (call.Printer.TryPrintJson(plan)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                plan.Items,
                "retention is off: nothing would be removed",
                new("ENVIRONMENT", p => p.Environment),
                new("ARCHIVE", p => p.Archive.ToText()),
                new("REMOVE OUTPUT", p => p.RemoveOutput.ToText()),
                new("REMOVE EVENTS", p => p.RemoveEvents.ToText()));
            foreach (var run in plan.Items.SelectMany(e => e.Oldest))
                call.Printer.PrintLine($"run {run.SessionId} for {run.TicketId}, ended {run.EndedAt.ToLocalTimeText()}");
            return ExitCodes.Ok;
        });

    private static Command CreateListHoldsCommand(CliContext context) =>
        new Command(
            "holds",
            "List legal holds, which protect runs from being deleted by the retention rules").WithApiHandler(context, "auditor", async call =>
        {
            var holds = await call.Client.Retention.Holds.GetAllAsync(call.CancellationToken);
            return call.Printer.PrintPage(
                holds,
                "no legal holds",
                new("HELD", h => $"{h.Kind} {h.Subject}"),
                new("BY", h => h.HeldBy),
                new("SINCE", h => h.HeldAt.ToLocalTimeText()),
                new("REASON", h => h.Reason)
            );
        });

    private static Command CreatePlaceHoldCommand(CliContext context)
    {
        var (run, ticket) = CreateHoldTargetOptions();
        var reason = new Option<string>("--reason", "-r") { Description = "Reason, recorded in the audit log", Required = true, HelpName = "TEXT" };
        return new Command(
            "hold",
            "Place a legal hold on a run or on all runs for a ticket\n"
                + "The retention rules do not delete a run while it is on hold. Specify either --run or --ticket.") { run, ticket, reason }
            .WithApiHandler(context, "admin", async call =>
            {
                RequireExactlyOneTarget(call.GetValue(run), call.GetValue(ticket));
                var request = new HoldRequest { Run = call.GetValue(run), Ticket = call.GetValue(ticket), Reason = call.GetValue(reason) };
                var hold = await call.Client.Retention.Holds.PostAsync(request, call.CancellationToken);
                return call.Printer.PrintResponse(hold, $"{hold.Kind} {hold.Subject} is on legal hold");
            });
    }

    private static Command CreateLiftHoldCommand(CliContext context)
    {
        var (run, ticket) = CreateHoldTargetOptions();
        return new Command("lift", "Remove a legal hold from a run or ticket so that the data retention rules apply to it again") { run, ticket }.WithApiHandler(context,
            "admin", async call =>
        {
            RequireExactlyOneTarget(call.GetValue(run), call.GetValue(ticket));
            var id = call.GetValue(run) is { } number
                ? string.Create(CultureInfo.InvariantCulture, $"run:{number}")
                : $"ticket:{call.GetValue(ticket)}";
            var hold = await call.Client.Retention.Holds[id].DeleteAsync(call.CancellationToken);
            return call.Printer.PrintResponse(hold, $"{hold.Kind} {hold.Subject} is no longer on legal hold");
        });
    }

    private static (Runs.RunIdOption Run, Option<string?> Ticket) CreateHoldTargetOptions() => (
        new("--run") { Description = "Run ID", HelpName = "ID" },
        new("--ticket", "-t")
        {
            Description = "Ticket ID. A hold on a ticket covers all runs for that ticket, including "
            + "future runs.",
            HelpName = "TICKET"
        });

    private static void RequireExactlyOneTarget(long? sessionId, string? ticket)
    {
        if (sessionId is null == ticket is null) throw new CliFailureException("specify either --run or --ticket.", ExitCodes.Usage);
    }

    private static string FormatRetentionPeriod(long? days) => days is null ? "kept" : $"{days} d";
}
