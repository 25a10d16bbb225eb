using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule</c>, which manages recurring runs (see docs/guides/schedules.md).</summary>
internal static class ScheduleCommands
{
    internal static readonly ResourceCommandFactory<Schedule> Resource = new("schedule", client => client.Schedules);

    internal static Command Create(CliContext context) => new("schedule", "Manage scheduled runs")
    {
        ScheduleAddCommand.Create(context),
        ScheduleEditCommand.Create(context),
        CreateListCommand(context),
        CreateShowCommand(context),
        CreateNextCommand(context),
        CreateRunNowCommand(context),
        CreatePauseCommand(context),
        CreateResumeCommand(context),
        Resource.CreateRemoveCommand(context, "operator", "Remove a schedule and its history\n"
            + "Runs that the schedule has already started are not stopped."),
    };

    /// <summary>Prints a schedule and its next run times, or the raw response for JSON output.</summary>
    internal static int PrintSchedule(ApiCommandContext call, Schedule schedule) => call.Printer.PrintResponse(schedule, () =>
    {
        call.Printer.PrintFields(
        [
            ("schedule", schedule.Name), ("runbook", schedule.RunbookId),
            ("steps", schedule.OnlyReads ? "read-only steps only" : ""), ("ticket", schedule.TicketId),
            ("dates", FormatRecurrence(schedule)), ("quiet", schedule.Quiet.ToText()),
            ("catch up", schedule.CatchUp), ("state", FormatState(schedule)),
            ("because", schedule.Blocked.Reason), ("remedy", schedule.Blocked.Remedy),
            ("owner", schedule.Owner), ("updated", $"{schedule.UpdatedAt.ToLocalTimeText()} by {schedule.UpdatedBy}"),
            .. ScheduleOutlookFormatter.FormatFields(schedule, call.Context.CommandName),
        ]);
        PrintRunTimes(call, schedule.Next);
    });

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List schedules").WithApiHandler(context, "viewer", async call =>
        {
            var schedules = await call.Client.Schedules.GetAllAsync(call.CancellationToken);
            call.Printer.PrintPage(
                schedules,
                $"no schedules; add one with: {CliExecutable.Name} schedule add NAME --runbook ID --cron '0 3 * * *'",
                new("SCHEDULE", s => s.Name),
                new("RUNBOOK", s => s.RunbookId),
                new("WHEN", FormatRecurrence),
                new("NEXT", s => s.Next.Select(d => d.Local).FirstOrDefault() ?? ""),
                new("LAST RUN", s => FormatTriggerResult(s.LastRun)),
                new("APPROVAL", s => FormatCoverage(s.GrantOffer)) { IsWrapped = true },
                new("STATE", FormatState));
            if (call.Printer.IsJson) return ExitCodes.Ok;
            foreach (var block in schedules.Items.Select(s => s.Blocked).Where(block => block.Exists))
                call.Printer.PrintStatus($"{block.Schedule} is blocked: {block.Reason} {block.Remedy}");
            return ExitCodes.Ok;
        });

    private static Command CreateShowCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        return new Command("show", "Show a schedule with its next run times and history") { name }.WithApiHandler(context, "viewer", async call =>
        {
            PrintSchedule(call, await call.Client.Schedules[call.GetValue(name)].GetAsync(call.CancellationToken));
            if (call.Printer.IsJson) return ExitCodes.Ok;
            var runs = await call.Client.Schedules[call.GetValue(name)].Runs.GetAsync(call.CancellationToken);
            call.Printer.PrintLine("");
            call.Printer.PrintTable(
                runs.Items,
                "no runs yet",
                new("DUE", r => r.DueAt is not null ? r.DueAt.ToLocalTimeText() : $"{r.At.ToLocalTimeText()} by {r.By}"),
                new("COUNT", r => r.Count.ToText()),
                new("RUN", r => r.SessionId.ToText()),
                new("RESULT", FormatTriggerResult),
                new("DETAIL", r => r.Detail));
            return ExitCodes.Ok;
        });
    }

    private static Command CreateNextCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        name.Arity = ArgumentArity.ZeroOrOne;
        var rule = new ScheduleTimingOptions();
        var command = new Command("next", "Show the next ten run times for a saved schedule, or preview a cron expression or interval") { name };
        rule.AddToCommand(command);
        return command.WithApiHandler(context, "operator", async call =>
        {
            if (call.GetValue(name) is { Length: > 0 } scheduleName)
            {
                var schedule = await call.Client.Schedules[scheduleName].GetAsync(call.CancellationToken);
                return call.Printer.PrintResponse(schedule, () => PrintRunTimes(call, schedule.Next));
            }

            var preview = await call.Client.Schedules.Preview.PostAsync(rule.CreateRequest(call), call.CancellationToken);
            return call.Printer.PrintResponse(preview, () => PrintRunTimes(call, preview.Next));
        });
    }

    private static Command CreateRunNowCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var command = new Command(
            "run",
            "Start a schedule's runbook now, even if the schedule is paused\nYou are recorded as the person who requested the run.") { name };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var run = await call.Client.Schedules[call.GetValue(name)].Run.PostAsync(call.CancellationToken);
            return call.Printer.PrintResponse(
                run, $"run {run.SessionId} started; watch it with: {CliExecutable.Name} run watch {run.SessionId}");
        });
    }

    private static Command CreatePauseCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var reason = new Option<string>("--reason") { Description = "Reason for the change", Required = true, HelpName = "TEXT" };
        return new Command("pause", "Pause a schedule") { name, reason }.WithApiHandler(context, "operator", async call =>
        {
            var request = new ScheduleReason { Reason = call.GetValue(reason) };
            return PrintSchedule(call, await call.Client.Schedules[call.GetValue(name)].Pause.PostAsync(request, call.CancellationToken));
        });
    }

    private static Command CreateResumeCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var command = new Command("resume", "Resume a paused schedule\nRuns start again at their scheduled times.") { name };
        return command.WithApiHandler(context, "operator", async call =>
            PrintSchedule(call, await call.Client.Schedules[call.GetValue(name)].Resume.PostAsync(call.CancellationToken)));
    }

    private static void PrintRunTimes(ApiCommandContext call, IEnumerable<ScheduleDate> dates)
    {
        foreach (var date in dates) call.Printer.PrintLine(date.Local);
    }

    private static string FormatCoverage(GrantOffer offer) => offer switch
    {
        { Exists: false } => "",
        { GrantId: "" } => "each run asks",
        { UncoveredHosts.Count: 0 } => offer.GrantId,
        _ => $"{offer.GrantId}, except {offer.UncoveredHosts.ToText()}",
    };

    private static string FormatRecurrence(Schedule schedule) =>
        schedule.Every is { Length: > 0 } every
            ? "every " + every
            : $"{schedule.Cron}{FormatCronDaysNote(schedule)} {schedule.TimeZone}";

    // Call out this mode because it differs from crontab, which runs when either day field matches.
    private static string FormatCronDaysNote(Schedule schedule) =>
        schedule.CronDays == "both" ? " (day of month and day of week must both match)" : "";

    private static string FormatState(Schedule schedule)
    {
        if (schedule.Blocked.Exists)
            return schedule.Paused.Exists ? "blocked, and paused" : "blocked";
        if (schedule.Paused is { Exists: true } paused)
            return $"paused by {paused.By}: {paused.Reason}";
        return schedule.RefusedInARow > 0 ? $"rejected {schedule.RefusedInARow} times in a row" : "active";
    }

    // For a run that was started, show its current state.
    private static string FormatTriggerResult(ScheduleRun run) => run.Outcome switch
    {
        "started" => run.State is { Length: > 0 } state ? StateNameFormatter.FormatSessionState(state) : "started",
        "refused" => $"rejected: {run.Code}",
        _ => run.Code,
    };
}
