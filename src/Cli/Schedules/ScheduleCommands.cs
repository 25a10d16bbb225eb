using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule</c>, which manages recurring runs (see docs/guides/schedules.md).</summary>
internal static class ScheduleCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/schedules", "schedule");

    internal static Command Create(CliContext context) => new("schedule", "Manage scheduled runs")
    {
        ScheduleAddCommand.Create(context),
        ScheduleEditCommand.Create(context),
        CreateListCommand(context),
        CreateShowCommand(context),
        CreateNextCommand(context),
        CreateRunNowCommand(context),
        CreatePauseOrResumeCommand(context, "pause", "Pause a schedule", needsReason: true),
        CreatePauseOrResumeCommand(context, "resume", "Resume a paused schedule\n"
            + "Runs start again at their scheduled times.", needsReason: false),
        Resource.CreateRemoveCommand(context, "operator", "Remove a schedule and its history\n"
            + "Runs that the schedule has already started are not stopped."),
    };

    /// <summary>Prints a schedule and its next run times, or the raw response for JSON output.</summary>
    internal static int PrintSchedule(ApiCommandContext call, JsonElement schedule) => call.Printer.PrintResponse(schedule, () =>
    {
        call.Printer.PrintFields(
        [
            ("schedule", schedule.GetText("name")), ("runbook", schedule.GetText("runbook_id")),
            ("steps", schedule.GetText("only_reads") == "true" ? "read-only steps only" : ""), ("ticket", schedule.GetText("ticket_id")),
            ("dates", FormatRecurrence(schedule)), ("quiet", string.Join(", ", schedule.GetItems("quiet").Select(ApiJsonExtensions.ToDisplayString))),
            ("catch up", schedule.GetText("catch_up")), ("state", FormatState(schedule)),
            ("owner", schedule.GetText("owner")), ("updated", $"{schedule.GetLocalTimeText("updated_at")} by {schedule.GetText("updated_by")}"),
            .. ScheduleOutlookFormatter.FormatFields(schedule, call.Context.CommandName),
        ]);
        PrintNextRunTimes(call, schedule);
    });

    private static Command CreateListCommand(CliContext context) => Resource.CreateListCommand(
        context,
        "List schedules",
        $"no schedules; add one with: {CliExecutable.Name} schedule add NAME --runbook ID --cron '0 3 * * *'",
        new JsonTableColumn("SCHEDULE", "name"),
        new JsonTableColumn("RUNBOOK", "runbook_id"),
        new JsonTableColumn("WHEN", FormatRecurrence),
        new JsonTableColumn("NEXT", s => s.GetItems("next").Select(d => d.GetText("local")).FirstOrDefault() ?? ""),
        new JsonTableColumn("LAST RUN", s => s.GetByPath("last_run") is { ValueKind: JsonValueKind.Object } run ? FormatTriggerResult(run) : ""),
        new JsonTableColumn("STATE", FormatState));

    private static Command CreateShowCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        return new Command("show", "Show a schedule with its next run times and history") { name }.WithApiHandler(context, "viewer", async call =>
        {
            PrintSchedule(call, await call.Api.GetAsync(Resource.GetResourcePath(call.GetValue(name)), call.CancellationToken));
            if (call.Printer.IsJson) return ExitCodes.Ok;
            var runs = await call.Api.GetAsync(Resource.GetResourcePath(call.GetValue(name)) + "/runs", call.CancellationToken);
            call.Printer.PrintLine("");
            call.Printer.PrintTable(
                runs.GetItems("items"),
                "no runs yet",
                new JsonTableColumn(
                    "DUE", r => r.GetText("due_at").Length > 0 ? r.GetLocalTimeText("due_at") : $"{r.GetLocalTimeText("at")} by {r.GetText("by")}"),
                new JsonTableColumn("COUNT", "count"),
                new JsonTableColumn("RUN", "session_id"),
                new JsonTableColumn("RESULT", FormatTriggerResult),
                new JsonTableColumn("DETAIL", "detail"));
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
            var schedule = call.GetValue(name) is { Length: > 0 } scheduleName
                ? await call.Api.GetAsync(Resource.GetResourcePath(scheduleName), call.CancellationToken)
                : await call.Api.PostAsync(Resource.CollectionPath + "/preview", rule.CreateBodyWriter(call), null, call.CancellationToken);
            return call.Printer.PrintResponse(schedule, () => PrintNextRunTimes(call, schedule));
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
            var run = await call.Api.PostAsync(
                Resource.GetResourcePath(call.GetValue(name)) + "/run", static _ => { }, Guid.NewGuid().ToString("N"), call.CancellationToken);
            return call.Printer.PrintResponse(
                run, $"run {run.GetText("session_id")} started; watch it with: {CliExecutable.Name} run watch {run.GetText("session_id")}");
        });
    }

    private static Command CreatePauseOrResumeCommand(CliContext context, string verb, string description, bool needsReason)
    {
        var name = Resource.CreateNameArgument();
        var reason = new Option<string>("--reason") { Description = "Reason for the change", Required = needsReason, HelpName = "TEXT" };
        var command = new Command(verb, description) { name };
        if (needsReason) command.Add(reason);
        return command.WithApiHandler(context, "operator", async call =>
        {
            Action<Utf8JsonWriter> body = needsReason ? json => json.WriteString("reason", call.GetValue(reason)) : static _ => { };
            return PrintSchedule(
                call, await call.Api.PostAsync($"{Resource.GetResourcePath(call.GetValue(name))}/{verb}", body, null, call.CancellationToken));
        });
    }

    private static void PrintNextRunTimes(ApiCommandContext call, JsonElement schedule)
    {
        foreach (var date in schedule.GetItems("next")) call.Printer.PrintLine(date.GetText("local"));
    }

    private static string FormatRecurrence(JsonElement schedule) =>
        schedule.GetText("every") is { Length: > 0 } every
            ? "every " + every
            : $"{schedule.GetText("cron")}{FormatCronDaysNote(schedule)} {schedule.GetText("time_zone")}";

    // Call out this mode because it differs from crontab, which runs when either day field matches.
    private static string FormatCronDaysNote(JsonElement schedule) =>
        schedule.GetText("cron_days") == "both" ? " (day of month and day of week must both match)" : "";

    private static string FormatState(JsonElement schedule)
    {
        if (schedule.GetByPath("paused") is { ValueKind: JsonValueKind.Object } paused)
            return $"paused by {paused.GetText("by")}: {paused.GetText("reason")}";
        return schedule.GetText("refused_in_a_row") is { Length: > 0 } rejectionCount && rejectionCount != "0"
            ? $"rejected {rejectionCount} times in a row"
            : "active";
    }

    // For a run that was started, show its current state.
    private static string FormatTriggerResult(JsonElement run) => run.GetText("outcome") switch
    {
        "started" => run.GetText("state") is { Length: > 0 } state ? StateNameFormatter.FormatSessionState(state) : "started",
        "refused" => $"rejected: {run.GetText("code")}",
        _ => run.GetText("code"),
    };
}
