using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>Implements <c>cavra assurance</c>, which manages rollback drill notifications, their audit exports and the retry worker.</summary>
internal static class AssuranceCommands
{
    internal const string Drills = "/runtime/go-pilot/rollback-drill-notifications";
    private const string Audits = Drills + "/acknowledgements/audit-delivery";

    internal static Command Create(CliContext context) =>
        new("assurance", "Manage rollback drills and retry failed deliveries of audit reports")
        {
            Health(context),
            ScheduleCommand.Create(context),
            Deliver(context),
            Acknowledge(context),
            PlanRetry(context),
            RunWorker(context),
        };

    private static Command Health(CliContext context) =>
        new Command("health",
            "Show the health of the worker that retries failed audit deliveries, with recommended actions").Acting(context, "viewer", async call =>
        {
            var health = await call.Api.GetAsync(Audits + "/worker-health", call.Stop);
            if (call.Printer.WroteJson(health))
                return ExitCodes.Ok;
            call.Printer.Facts(
                ("health", health.Text("alert_level")),
                ("state", health.Text("health_id")),
                ("last run", health.Time("latest_run_at")),
                ("failed deliveries", health.Text("connector_delivery_failure_count")),
                ("retryable", health.Text("retryable_count"))
            );
            foreach (var (alert, advice) in health.Items("alerts").Zip(health.Items("recommendations")))
                call.Printer.Line($"{alert.Text("severity")}: {alert.Text("message")} {JsonRead.Shown(advice)}");
            return ExitCodes.Ok;
        });

    private static Command Deliver(CliContext context)
    {
        var what = new Argument<string>("TYPE")
        {
            Description = "What to send: drill (a drill notification), audit (the acknowledgement audit export) or alert (a retry worker health "
                + "alert)",
        };
        what.AcceptOnlyFromAmong("drill", "audit", "alert");
        var provider = new Option<string>("--provider", "-p")
        {
            Description = "Comma-separated connector types to send to",
            DefaultValueFactory = _ => "all",
            HelpName = "TYPE",
        };
        var schedule = new Option<string?>("--schedule")
        {
            Description = "Limit the drill notification or audit export to this drill schedule",
            HelpName = "ID",
        };
        var force = new Option<bool>("--force") { Description = "Send even if no drill is due or the alert was already sent" };
        return new Command("deliver",
            "Send a drill notification, audit export or health alert") { what, provider, schedule, force }.Acting(context, "operator", async call =>
        {
            var path = call.Value(what) switch { "drill" => Drills + "/deliver", "audit" => Audits, _ => Audits + "/worker-health-alerts/deliver" };
            var answer = await call.Api.PostAsync(
                path,
                json =>
                {
                    json.WriteString("generated_by", "cli");
                    json.WriteString(call.Value(what) == "audit" ? "delivery_provider" : "provider", call.Value(provider));
                    if (call.Value(schedule) is { } id && call.Value(what) != "alert") json.WriteString("schedule_id", id);
                    if (call.Value(force) && call.Value(what) != "audit") json.WriteBoolean("force", true);
                },
                RunStart.NewKey(),
                call.Stop);
            if (!call.Printer.WroteJson(answer))
            {
                call.Printer.Facts(
                    ("event", answer.Text("delivery.event_id")),
                    ("plan", answer.Text("plan.plan_id")),
                    ("audit package", answer.Text("audit_package.audit_id"))
                );
                call.Printer.Table(
                    answer.Items("delivery.deliveries"),
                    "nothing was sent: there is no problem to report, or it was already reported",
                    new Column("PROVIDER", "provider"),
                    new Column("DELIVERED", "success"),
                    new Column("STATUS", "status_code"),
                    new Column("ATTEMPTS", "attempt_count"),
                    new Column("ERROR", "error"));
            }

            return answer.IsTrue("success") ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    private static Command Acknowledge(CliContext context)
    {
        var id = new Argument<string>("ID")
        {
            Description = "ID of a drill schedule, health report (gordackhealth-...) or retry plan (gordackretry-...)",
        };
        var provider = new Option<string>("--provider", "-p")
        {
            Description = "Provider that sent the notification",
            Required = true,
            HelpName = "TYPE",
        };
        var by = new Option<string>("--by")
        {
            Description = "Name or role to show on the acknowledgement (the signed-in user is also recorded)",
            DefaultValueFactory = _ => "cli",
            HelpName = "NAME",
        };
        var state = new Option<string?>("--state")
        {
            Description = "State to record: acknowledged (default), resolved, escalated or dismissed. For retries: accepted (default), deferred, "
                + "escalated, resolved or dismissed.",
            HelpName = "STATE",
        };
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment to record with the acknowledgement", HelpName = "TEXT" };
        return new Command("ack", "Acknowledge a notification, alert or retry plan (does not run retries)")
        {
            id,
            provider,
            by,
            state,
            notes,
        }.Acting(context, "operator", async call =>
        {
            var about = call.Value(id);
            var place = about.StartsWith("gordackhealth-", StringComparison.Ordinal) ? Audits + "/worker-health-alerts/"
                : about.StartsWith("gordackretry-", StringComparison.Ordinal) ? Audits + "/retry-plans/" : Drills + "/";
            var answer = await call.Api.PostAsync(
                $"{place}{Uri.EscapeDataString(about)}/acknowledgements",
                json =>
                {
                    json.WriteString("provider", call.Value(provider));
                    json.WriteString("acknowledged_by", call.Value(by));
                    if (call.Value(state) is { } said) json.WriteString("acknowledgement_state", said);
                    if (call.Value(notes) is { } text) json.WriteString("notes", text);
                },
                RunStart.NewKey(),
                call.Stop
            );
            if (!call.Printer.WroteJson(answer))
                call.Printer.Line($"{about} at {answer.Text("acknowledgement.provider")}: {answer.Text("acknowledgement.acknowledgement_state")}");
            return ExitCodes.Ok;
        });
    }

    private static Command PlanRetry(CliContext context) =>
        new Command("plan-retry", "Plan retries for failed audit deliveries without sending anything").Acting(context, "operator", async call =>
        {
            var answer = await call.Api.PostAsync(
                Audits + "/retry-plan",
                json => json.WriteString("generated_by", "cli"),
                RunStart.NewKey(),
                call.Stop
            );
            if (call.Printer.WroteJson(answer))
                return ExitCodes.Ok;
            call.Printer.Facts(("plan", answer.Text("plan.retry_plan_id")));
            call.Printer.Table(
                answer.Items("plan.retry_decisions"),
                "no failed deliveries",
                new Column("DELIVERY", "delivery_id"),
                new Column("PROVIDER", "provider"),
                new Column("ACTION", "action"),
                new Column("FAILED", "retry_count"),
                new Column("NEXT", d => d.Time("next_retry_at")),
                new Column("REASON", "reason")
            );
            return ExitCodes.Ok;
        });

    private static Command RunWorker(CliContext context)
    {
        var live = new Option<bool>("--live") { Description = "Send the retries that have been accepted, instead of doing a dry run" };
        var interval = new Option<int>("--interval")
        {
            Description = "Minutes between automatic runs of the retry worker",
            DefaultValueFactory = _ => 60,
            HelpName = "N",
        };
        var disable = new Option<bool>("--disable") { Description = "Disable the retry worker's schedule" };
        return new Command("run-worker", "Retry failed audit deliveries (a dry run unless you pass --live)") { live, interval, disable }.Acting(
            context,
            "operator",
            async call =>
            {
                var answer = await call.Api.PostAsync(
                    Audits + "/worker-run",
                    json =>
                    {
                        json.WriteString("generated_by", "cli");
                        json.WriteBoolean("dry_run", !call.Value(live));
                        json.WriteStartObject("schedule");
                        json.WriteNumber("interval_minutes", call.Value(interval));
                        json.WriteBoolean("enabled", !call.Value(disable));
                        json.WriteEndObject();
                    },
                    RunStart.NewKey(),
                    call.Stop
                );
                if (call.Printer.WroteJson(answer))
                    return ExitCodes.Ok;
                call.Printer.Facts(
                    ("run", answer.Text("run.run_id")),
                    ("status", answer.Text("run.status")),
                    ("dry", answer.Text("run.dry_run")),
                    ("window ends", answer.Time("run.schedule.window_end"))
                );
                call.Printer.Table(
                    answer.Items("retry_results"),
                    "nothing to retry",
                    new Column("DELIVERY", "decision.delivery_id"),
                    new Column("PROVIDER", "decision.provider"),
                    new Column("DELIVERED", "delivery.success"),
                    new Column("SKIPPED", "skipped")
                );
                return ExitCodes.Ok;
            }
        );
    }
}
