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
        new("assurance", "Manage rollback drills and their audit records\n"
            + "In a rollback drill, a team practices rolling back a release. Cavra notifies the team when a drill is due, records who acknowledged "
            + "the notification, and sends that record to your audit systems.")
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
            "Show the health of the retry worker, with recommended actions\n"
                + "The retry worker is a scheduled job that resends rollback drill records that could not be delivered to your audit systems.")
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
            Description = "Type of message to send. Use `drill` to remind the team that a rollback drill is due. Use `audit` to export a record of who "
                + "acknowledged the reminders. Use `alert` to report problems with retrying failed exports.",
        };
        messageType.AcceptOnlyFromAmong("drill", "audit", "alert");
        var provider = new Option<string>("--provider", "-p")
        {
            Description = "Where to send the message, as a comma-separated list of connector types such as slack or splunk",
            DefaultValueFactory = _ => "all",
            HelpName = "TYPE",
        };
        var schedule = new Option<string?>("--schedule")
        {
            Description = "Name of a drill schedule. Limits a `drill` or `audit` message to that schedule.",
            HelpName = "ID",
        };
        var force = new Option<bool>("--force") { Description = "Send the message even if no drill is due or the same alert was already sent" };
        var command = new Command(
            "deliver",
            "Send a rollback drill notification, audit export or health alert\n"
                + "In a rollback drill, a team practices rolling back a release.") { messageType, provider, schedule, force };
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
            Description = "Item to acknowledge: the name of a drill schedule, the ID of a health report (starts with gordackhealth-) or the ID of a "
                + "retry plan (starts with gordackretry-)",
        };
        var provider = new Option<string>("--provider", "-p")
        {
            Description = "Connector type, such as slack or splunk, of the notification, alert or retry plan that you are acknowledging",
            Required = true,
            HelpName = "TYPE",
        };
        var acknowledgedBy = new Option<string>("--by")
        {
            Description = "Name or role to record with the acknowledgment, in addition to your username",
            DefaultValueFactory = _ => "cli",
            HelpName = "NAME",
        };
        var state = new Option<string?>("--state")
        {
            Description = "State to record. For a notification or alert: acknowledged (default), resolved, escalated or dismissed. For a retry plan: "
                + "accepted (default), deferred, escalated, resolved or dismissed.",
            HelpName = "STATE",
        };
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment to record with the acknowledgment", HelpName = "TEXT" };
        var command = new Command(
            "ack",
            "Acknowledge a rollback drill notification, health alert or retry plan\n"
                + "A retry plan lists failed deliveries to your audit systems that can be sent again. Acknowledging a plan does not send them. To "
                + "send them, use `cavra assurance run-worker --live`.")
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
        new Command(
            "plan-retry",
            "Create a plan to retry failed deliveries of rollback drill records to your audit systems\n"
                + "This command sends nothing. Accept the plan with `cavra assurance ack`, and then run `cavra assurance run-worker --live`.")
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
        var live = new Option<bool>("--live")
        {
            Description = "Retry failed deliveries instead of doing a dry run. Only retries accepted with `cavra assurance ack` are sent.",
        };
        var interval = new Option<int>("--interval")
        {
            Description = "Minutes between automatic runs of the retry worker",
            DefaultValueFactory = _ => 60,
            HelpName = "N",
        };
        var disable = new Option<bool>("--disable") { Description = "Stop the retry worker from running automatically" };
        return new Command(
            "run-worker", "Run the retry worker, which resends rollback drill records that could not be delivered to your audit systems\n"
                + "This is a dry run unless you specify --live. After the first manual run, the worker also runs automatically at a "
                + "fixed interval.") { live, interval, disable }.WithApiHandler(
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
                PrintWorkerRun(call, response);
                return ExitCodes.Ok;
            }
        );
    }

    private static void PrintWorkerRun(ApiCommandContext call, JsonElement response)
    {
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
    }
}
