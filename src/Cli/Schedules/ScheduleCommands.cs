using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule</c>, which manages recurring runs (see docs/guides/schedules.md).</summary>
internal static class ScheduleCommands
{
    internal static readonly NamedKind Kind = new("/api/v1/schedules", "schedule");

    internal static Command Create(CliContext context) => new("schedule", "Manage scheduled runs")
    {
        ScheduleAdd.Create(context),
        List(context),
        Show(context),
        Next(context),
        Run(context),
        Change(context, "pause", "Pause a schedule", needsReason: true),
        Change(context, "resume", "Resume a schedule at its next run time", needsReason: false),
        Kind.Remove(context, "operator", "Remove a schedule and its history without stopping its runs"),
    };

    /// <summary>Prints a schedule and its next run times, or the raw response for JSON output.</summary>
    internal static int Print(ApiCall call, JsonElement schedule) => call.Printer.Answer(schedule, () =>
    {
        call.Printer.Facts(
            ("schedule", schedule.Text("name")), ("runbook", schedule.Text("runbook_id")),
            ("steps", schedule.Text("only_reads") == "true" ? "read-only steps only" : ""), ("ticket", schedule.Text("ticket_id")),
            ("dates", Rule(schedule)), ("quiet", string.Join(", ", schedule.Items("quiet").Select(JsonRead.Shown))),
            ("catch up", schedule.Text("catch_up")), ("state", State(schedule)),
            ("owner", schedule.Text("owner")), ("updated", $"{schedule.Time("updated_at")} by {schedule.Text("updated_by")}"));
        Dates(call, schedule);
    });

    private static Command List(CliContext context) => Kind.List(
        context,
        "List schedules",
        $"no schedules; add one with: {ThisCommand.Name} schedule add NAME --runbook ID --cron '0 3 * * *'",
        new Column("SCHEDULE", "name"),
        new Column("RUNBOOK", "runbook_id"),
        new Column("WHEN", Rule),
        new Column("NEXT", s => s.Items("next").Select(d => d.Text("local")).FirstOrDefault() ?? ""),
        new Column("LAST RUN", s => s.At("last_run") is { ValueKind: JsonValueKind.Object } run ? Result(run) : ""),
        new Column("STATE", State));

    private static Command Show(CliContext context)
    {
        var name = Kind.Name();
        return new Command("show", "Show a schedule with its next run times and history") { name }.Acting(context, "viewer", async call =>
        {
            Print(call, await call.Api.GetAsync(Kind.Path(call.Value(name)), call.Stop));
            if (call.Printer.Json) return ExitCodes.Ok;
            var runs = await call.Api.GetAsync(Kind.Path(call.Value(name)) + "/runs", call.Stop);
            call.Printer.Line("");
            call.Printer.Table(
                runs.Items("items"),
                "no runs yet",
                new Column("DUE", r => r.Text("due_at").Length > 0 ? r.Time("due_at") : $"{r.Time("at")} by {r.Text("by")}"),
                new Column("COUNT", "count"),
                new Column("RUN", "session_id"),
                new Column("RESULT", Result),
                new Column("DETAIL", "detail"));
            return ExitCodes.Ok;
        });
    }

    private static Command Next(CliContext context)
    {
        var name = Kind.Name();
        name.Arity = ArgumentArity.ZeroOrOne;
        var rule = new ScheduleRule();
        var command = new Command("next", "Show the next ten run times for a saved schedule, or preview a cron expression or interval") { name };
        rule.AddTo(command);
        return command.Acting(context, "operator", async call =>
        {
            var found = call.Value(name) is { Length: > 0 } stored
                ? await call.Api.GetAsync(Kind.Path(stored), call.Stop)
                : await call.Api.PostAsync(Kind.Root + "/preview", rule.Fields(call), null, call.Stop);
            return call.Printer.Answer(found, () => Dates(call, found));
        });
    }

    private static Command Run(CliContext context)
    {
        var name = Kind.Name();
        var command = new Command("run", "Run a schedule now with you as the requester, even if the schedule is paused") { name };
        return command.Acting(context, "operator", async call =>
        {
            var run = await call.Api.PostAsync(Kind.Path(call.Value(name)) + "/run", static _ => { }, Guid.NewGuid().ToString("N"), call.Stop);
            return call.Printer.Answer(run, $"run {run.Text("session_id")} started; see: {ThisCommand.Name} run watch {run.Text("session_id")}");
        });
    }

    private static Command Change(CliContext context, string verb, string description, bool needsReason)
    {
        var name = Kind.Name();
        var reason = new Option<string>("--reason") { Description = "Reason for the change", Required = needsReason, HelpName = "TEXT" };
        var command = new Command(verb, description) { name };
        if (needsReason) command.Add(reason);
        return command.Acting(context, "operator", async call =>
        {
            Action<Utf8JsonWriter> body = needsReason ? json => json.WriteString("reason", call.Value(reason)) : static _ => { };
            return Print(call, await call.Api.PostAsync($"{Kind.Path(call.Value(name))}/{verb}", body, null, call.Stop));
        });
    }

    private static void Dates(ApiCall call, JsonElement schedule)
    {
        foreach (var date in schedule.Items("next")) call.Printer.Line(date.Text("local"));
    }

    private static string Rule(JsonElement schedule) =>
        schedule.Text("every") is { Length: > 0 } every ? "every " + every : $"{schedule.Text("cron")}{Days(schedule)} {schedule.Text("time_zone")}";

    // Call out this mode because it differs from crontab, which runs when either day field matches.
    private static string Days(JsonElement schedule) => schedule.Text("cron_days") == "both" ? " (day of month and day of week must both match)" : "";

    private static string State(JsonElement schedule)
    {
        if (schedule.At("paused") is { ValueKind: JsonValueKind.Object } paused) return $"paused by {paused.Text("by")}: {paused.Text("reason")}";
        return schedule.Text("refused_in_a_row") is { Length: > 0 } refused && refused != "0" ? $"rejected {refused} times in a row" : "active";
    }

    // For a run that was started, show its current state.
    private static string Result(JsonElement run) => run.Text("outcome") switch
    {
        "started" => run.Text("state") is { Length: > 0 } state ? StateNames.FormatRun(state) : "started",
        "refused" => $"rejected: {run.Text("code")}",
        _ => run.Text("code"),
    };
}
