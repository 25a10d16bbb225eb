using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>Implements <c>cavra assurance</c>, which manages rollback drill notifications, their audit exports and the retry worker.</summary>
internal static class AssuranceCommands
{
    internal const string DrillsPath = "/runtime/go-pilot/rollback-drill-notifications";
    private const string AuditDeliveryPath = DrillsPath + "/acknowledgements/audit-delivery";

    internal static Command Create(CliContext context) =>
        new("assurance", "Manage rollback drills and retry failed deliveries of audit reports")
        {
            CreateHealthCommand(context),
            DrillScheduleCommand.Create(context),
            CreateDeliverCommand(context),
            CreateAcknowledgeCommand(context),
            CreatePlanRetryCommand(context),
            CreateRunWorkerCommand(context),
        };

    private static Command CreateHealthCommand(CliContext context) =>
        new Command("health",
            "Show the health of the worker that retries failed audit deliveries, with recommended actions")
                .WithApiHandler(context, "viewer", async call =>
        {
            var health = await call.Api.GetAsync(AuditDeliveryPath + "/worker-health", call.CancellationToken);
            if (call.Printer.TryPrintJson(health))
                return ExitCodes.Ok;
            call.Printer.PrintFields(
                ("health", health.GetText("alert_level")),
                ("state", health.GetText("health_id")),
                ("last run", health.GetLocalTimeText("latest_run_at")),
                ("failed deliveries", health.GetText("connector_delivery_failure_count")),
                ("retryable", health.GetText("retryable_count"))
            );
            foreach (var (alert, advice) in health.GetItems("alerts").Zip(health.GetItems("recommendations")))
                call.Printer.PrintLine($"{alert.GetText("severity")}: {alert.GetText("message")} {ApiJsonExtensions.ToDisplayString(advice)}");
            return ExitCodes.Ok;
        });

    private static Command CreateDeliverCommand(CliContext context)
    {
        var messageType = new Argument<string>("TYPE")
        {
            Description = "What to send: drill (a drill notification), audit (the acknowledgement audit export) or alert (a retry worker health "
                + "alert)",
        };
        messageType.AcceptOnlyFromAmong("drill", "audit", "alert");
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
        var command = new Command("deliver", "Send a drill notification, audit export or health alert") { messageType, provider, schedule, force };
        return command.WithApiHandler(context, "operator", call =>
            DeliverAsync(call, call.GetValue(messageType), call.GetValue(provider)!, call.GetValue(schedule), call.GetValue(force)));
    }

    private static async Task<int> DeliverAsync(ApiCommandContext call, string messageType, string provider, string? scheduleId, bool force)
    {
        var path = messageType switch
        {
            "drill" => DrillsPath + "/deliver",
            "audit" => AuditDeliveryPath,
            _ => AuditDeliveryPath + "/worker-health-alerts/deliver",
        };
        var response = await call.Api.PostAsync(
            path,
            json =>
            {
                json.WriteString("generated_by", "cli");
                json.WriteString(messageType == "audit" ? "delivery_provider" : "provider", provider);
                if (scheduleId is not null && messageType != "alert") json.WriteString("schedule_id", scheduleId);
                if (force && messageType != "audit") json.WriteBoolean("force", true);
            },
            RunStartCommand.CreateIdempotencyKey(),
            call.CancellationToken);
        if (!call.Printer.TryPrintJson(response))
        {
            call.Printer.PrintFields(
                ("event", response.GetText("delivery.event_id")),
                ("plan", response.GetText("plan.plan_id")),
                ("audit package", response.GetText("audit_package.audit_id"))
            );
            call.Printer.PrintTable(
                response.GetItems("delivery.deliveries"),
                "nothing was sent: there is no problem to report, or it was already reported",
                new JsonTableColumn("PROVIDER", "provider"),
                new JsonTableColumn("DELIVERED", "success"),
                new JsonTableColumn("STATUS", "status_code"),
                new JsonTableColumn("ATTEMPTS", "attempt_count"),
                new JsonTableColumn("ERROR", "error"));
        }

        return response.IsTrue("success") ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static Command CreateAcknowledgeCommand(CliContext context)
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
        var acknowledgedBy = new Option<string>("--by")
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
        var command = new Command("ack", "Acknowledge a notification, alert or retry plan (does not run retries)")
        {
            id, provider, acknowledgedBy, state, notes,
        };
        return command.WithApiHandler(context, "operator", call => AcknowledgeAsync(call, call.GetValue(id), json =>
        {
            json.WriteString("provider", call.GetValue(provider));
            json.WriteString("acknowledged_by", call.GetValue(acknowledgedBy));
            if (call.GetValue(state) is { } stateValue) json.WriteString("acknowledgement_state", stateValue);
            if (call.GetValue(notes) is { } text) json.WriteString("notes", text);
        }));
    }

    private static async Task<int> AcknowledgeAsync(ApiCommandContext call, string subjectId, Action<Utf8JsonWriter> writeProperties)
    {
        var basePath = subjectId.StartsWith("gordackhealth-", StringComparison.Ordinal) ? AuditDeliveryPath + "/worker-health-alerts/"
            : subjectId.StartsWith("gordackretry-", StringComparison.Ordinal) ? AuditDeliveryPath + "/retry-plans/" : DrillsPath + "/";
        var response = await call.Api.PostAsync(
            $"{basePath}{Uri.EscapeDataString(subjectId)}/acknowledgements",
            writeProperties,
            RunStartCommand.CreateIdempotencyKey(),
            call.CancellationToken
        );
        if (!call.Printer.TryPrintJson(response))
            call.Printer.PrintLine(
                $"{subjectId} at {response.GetText("acknowledgement.provider")}: {response.GetText("acknowledgement.acknowledgement_state")}");
        return ExitCodes.Ok;
    }

    private static Command CreatePlanRetryCommand(CliContext context) =>
        new Command("plan-retry", "Plan retries for failed audit deliveries without sending anything")
            .WithApiHandler(context, "operator", async call =>
        {
            var response = await call.Api.PostAsync(
                AuditDeliveryPath + "/retry-plan",
                json => json.WriteString("generated_by", "cli"),
                RunStartCommand.CreateIdempotencyKey(),
                call.CancellationToken
            );
            if (call.Printer.TryPrintJson(response))
                return ExitCodes.Ok;
            call.Printer.PrintFields(("plan", response.GetText("plan.retry_plan_id")));
            call.Printer.PrintTable(
                response.GetItems("plan.retry_decisions"),
                "no failed deliveries",
                new JsonTableColumn("DELIVERY", "delivery_id"),
                new JsonTableColumn("PROVIDER", "provider"),
                new JsonTableColumn("ACTION", "action"),
                new JsonTableColumn("FAILED", "retry_count"),
                new JsonTableColumn("NEXT", d => d.GetLocalTimeText("next_retry_at")),
                new JsonTableColumn("REASON", "reason")
            );
            return ExitCodes.Ok;
        });

    private static Command CreateRunWorkerCommand(CliContext context)
    {
        var live = new Option<bool>("--live") { Description = "Send the retries that have been accepted, instead of doing a dry run" };
        var interval = new Option<int>("--interval")
        {
            Description = "Minutes between automatic runs of the retry worker",
            DefaultValueFactory = _ => 60,
            HelpName = "N",
        };
        var disable = new Option<bool>("--disable") { Description = "Disable the retry worker's schedule" };
        return new Command(
            "run-worker", "Retry failed audit deliveries (a dry run unless you pass --live)") { live, interval, disable }.WithApiHandler(
            context,
            "operator",
            async call =>
            {
                var response = await call.Api.PostAsync(
                    AuditDeliveryPath + "/worker-run",
                    json =>
                    {
                        json.WriteString("generated_by", "cli");
                        json.WriteBoolean("dry_run", !call.GetValue(live));
                        json.WriteStartObject("schedule");
                        json.WriteNumber("interval_minutes", call.GetValue(interval));
                        json.WriteBoolean("enabled", !call.GetValue(disable));
                        json.WriteEndObject();
                    },
                    RunStartCommand.CreateIdempotencyKey(),
                    call.CancellationToken
                );
                if (call.Printer.TryPrintJson(response))
                    return ExitCodes.Ok;
                call.Printer.PrintFields(
                    ("run", response.GetText("run.run_id")),
                    ("status", response.GetText("run.status")),
                    ("dry", response.GetText("run.dry_run")),
                    ("window ends", response.GetLocalTimeText("run.schedule.window_end"))
                );
                call.Printer.PrintTable(
                    response.GetItems("retry_results"),
                    "nothing to retry",
                    new JsonTableColumn("DELIVERY", "decision.delivery_id"),
                    new JsonTableColumn("PROVIDER", "decision.provider"),
                    new JsonTableColumn("DELIVERED", "delivery.success"),
                    new JsonTableColumn("SKIPPED", "skipped")
                );
                return ExitCodes.Ok;
            }
        );
    }
}
