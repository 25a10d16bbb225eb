using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>Implements <c>cavra assurance</c>, which manages rollback drill notifications, their audit exports and the retry worker.</summary>
internal static class AssuranceCommands
{
    private const string Author = "cli";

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
            var audits = call.Client.Runtime.GoPilot.RollbackDrillNotifications.Acknowledgements.AuditDelivery;
            var health = await audits.WorkerHealth.GetAsync(call.CancellationToken);
            if (call.Printer.TryPrintJson(health))
                return ExitCodes.Ok;
            call.Printer.PrintFields(
                ("health", health.AlertLevel),
                ("state", health.HealthId),
                ("last run", health.LatestRunAt.ToLocalTimeText()),
                ("failed deliveries", health.ConnectorDeliveryFailureCount.ToText()),
                ("retryable", health.RetryableCount.ToText())
            );
            foreach (var (alert, advice) in health.Alerts.Zip(health.Recommendations))
                call.Printer.PrintLine($"{alert.Severity}: {alert.Message} {advice}");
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
        var drills = call.Client.Runtime.GoPilot.RollbackDrillNotifications;
        bool? isForced = force ? true : null;
        if (messageType == "drill")
        {
            var drill = await drills.Deliver.PostAsync(
                new DrillNotificationRequest { GeneratedBy = Author, Provider = provider, ScheduleId = scheduleId, Force = isForced },
                call.CancellationToken);
            call.Printer.PrintResponse(drill, () => PrintDelivery(call, drill.Delivery, planId: drill.Plan.PlanId));
            return drill.Success ? ExitCodes.Ok : ExitCodes.Failed;
        }

        if (messageType == "audit")
        {
            var audit = await drills.Acknowledgements.AuditDelivery.PostAsync(
                new AuditDeliveryRequest { GeneratedBy = Author, DeliveryProvider = provider, ScheduleId = scheduleId }, call.CancellationToken);
            call.Printer.PrintResponse(audit, () => PrintDelivery(call, audit.Delivery, auditId: audit.AuditPackage.AuditId));
            return audit.Success ? ExitCodes.Ok : ExitCodes.Failed;
        }

        var alert = await drills.Acknowledgements.AuditDelivery.WorkerHealthAlerts.Deliver.PostAsync(
            new HealthAlertRequest { GeneratedBy = Author, Provider = provider, Force = isForced }, call.CancellationToken);
        call.Printer.PrintResponse(alert, () => PrintDelivery(call, alert.Delivery, planId: alert.Plan.PlanId));
        return alert.Success ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static void PrintDelivery(ApiCommandContext call, ConnectorDelivery delivery, string planId = "", string auditId = "")
    {
        call.Printer.PrintFields(("event", delivery.EventId), ("plan", planId), ("audit package", auditId));
        call.Printer.PrintTable(
            delivery.Deliveries,
            "nothing was sent: there is no problem to report, or it was already reported",
            new("PROVIDER", d => d.Provider),
            new("DELIVERED", d => d.Success.ToText()),
            new("STATUS", d => d.StatusCode.ToText()),
            new("ATTEMPTS", d => d.AttemptCount.ToText()),
            new("ERROR", d => d.Error));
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
        return command.WithApiHandler(context, "operator", async call =>
        {
            var request = new AcknowledgementRequest
            {
                Provider = call.GetValue(provider),
                AcknowledgedBy = call.GetValue(acknowledgedBy),
                AcknowledgementState = call.GetValue(state),
                Notes = call.GetValue(notes),
            };
            var response = await AcknowledgeAsync(call, call.GetValue(id), request);
            var recorded = response.Acknowledgement;
            return call.Printer.PrintResponse(response, $"{call.GetValue(id)} at {recorded.Provider}: {recorded.AcknowledgementState}");
        });
    }

    private static Task<AcknowledgementResponse> AcknowledgeAsync(ApiCommandContext call, string subjectId, AcknowledgementRequest request)
    {
        var drills = call.Client.Runtime.GoPilot.RollbackDrillNotifications;
        var audits = drills.Acknowledgements.AuditDelivery;
        if (subjectId.StartsWith("gordackhealth-", StringComparison.Ordinal))
        {
            var health = new HealthAcknowledgementRequest();
            request.CopyTo(health);
            return audits.WorkerHealthAlerts[subjectId].Acknowledgements.PostAsync(health, call.CancellationToken);
        }

        if (subjectId.StartsWith("gordackretry-", StringComparison.Ordinal))
        {
            var retry = new RetryAcknowledgementRequest();
            request.CopyTo(retry);
            return audits.RetryPlans[subjectId].Acknowledgements.PostAsync(retry, call.CancellationToken);
        }

        return drills[subjectId].Acknowledgements.PostAsync(request, call.CancellationToken);
    }

    private static Command CreatePlanRetryCommand(CliContext context) =>
        new Command(
            "plan-retry",
            "Create a plan to retry failed deliveries of rollback drill records to your audit systems\n"
                + "This command sends nothing. Accept the plan with `cavra assurance ack`, and then run `cavra assurance run-worker --live`.")
            .WithApiHandler(context, "operator", async call =>
        {
            var audits = call.Client.Runtime.GoPilot.RollbackDrillNotifications.Acknowledgements.AuditDelivery;
            var response = await audits.RetryPlan.PostAsync(new RetryPlanRequest { GeneratedBy = Author }, call.CancellationToken);
            if (call.Printer.TryPrintJson(response))
                return ExitCodes.Ok;
            call.Printer.PrintFields(("plan", response.Plan.RetryPlanId));
            call.Printer.PrintTable(
                response.Plan.RetryDecisions,
                "no failed deliveries",
                new("DELIVERY", d => d.DeliveryId),
                new("PROVIDER", d => d.Provider),
                new("ACTION", d => d.Action),
                new("FAILED", d => d.RetryCount.ToText()),
                new("NEXT", d => d.NextRetryAt.ToLocalTimeText()),
                new("REASON", d => d.Reason)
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
                var request = new RetryWorkerRequest
                {
                    GeneratedBy = Author,
                    DryRun = !call.GetValue(live),
                    Schedule = new() { IntervalMinutes = call.GetValue(interval), Enabled = !call.GetValue(disable) },
                };
                var audits = call.Client.Runtime.GoPilot.RollbackDrillNotifications.Acknowledgements.AuditDelivery;
                var response = await audits.WorkerRun.PostAsync(request, call.CancellationToken);
                return call.Printer.PrintResponse(response, () => PrintWorkerRun(call, response));
            }
        );
    }

    private static void PrintWorkerRun(ApiCommandContext call, RetryWorkerResponse response)
    {
        call.Printer.PrintFields(
            ("run", response.Run.RunId),
            ("status", response.Run.Status),
            ("dry", response.Run.DryRun.ToText()),
            ("window ends", response.Run.Schedule.WindowEnd.ToLocalTimeText())
        );
        call.Printer.PrintTable(
            response.RetryResults,
            "nothing to retry",
            new("DELIVERY", d => d.Decision.DeliveryId),
            new("PROVIDER", d => d.Decision.Provider),
            new("DELIVERED", d => d.Delivery.Exists ? d.Delivery.Success.ToText() : ""),
            new("SKIPPED", d => d.Skipped)
        );
    }
}
