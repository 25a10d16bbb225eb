using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Workers;

/// <summary>Implements <c>cavra worker</c>, which manages the workers that run steps.</summary>
internal static class WorkerCommands
{
    internal static Command Create(CliContext context)
    {
        var command = new Command("worker", "Manage the workers that run steps")
        {
            CreateListCommand(context),
            CreateShowCommand(context),
            CreateWorkerActionCommand(context, "drain", "Stop assigning runs to a worker and let its active runs finish"),
            CreateWorkerActionCommand(context, "undrain", "Resume assigning runs to a drained worker"),
            CreateWorkerActionCommand(
                context,
                "unregister",
                "Unregister a worker so that its ID can be reused\nStop the worker first, or it will register again.",
                requiresReason: false
            ),
            new WorkerTokenCommand(context).Create(),
            WorkerJoinCommand.Create(context),
            WorkerEnrollCommand.Create(context),
        };
        WorkerCheckCliCommand.AddToCommand(command, context);
        return command;
    }

    private static Argument<string> CreateIdArgument() => new("ID") { Description = "Worker ID" };

    private static string GetWorkerPath(string id, string suffix = "") => $"/api/v1/workers/{Uri.EscapeDataString(id)}{suffix}";

    private static Command CreateListCommand(CliContext context)
    {
        var state = new Option<string?>("--state")
        {
            Description = "Filter by state: idle, assigned, executing (running a step), errored, offline or draining",
            HelpName = "STATE",
        };
        var environment = new Option<string?>("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" };
        var command = new Command("list", "List workers") { state, environment };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var query = "?limit=200" + FormatQueryParameter("state", call.GetValue(state))
                + FormatQueryParameter("environment", call.GetValue(environment));
            var page = await call.Api.GetAsync("/api/v1/workers" + query, call.CancellationToken);
            var exitCode = call.Printer.PrintPage(
                page,
                "no workers are registered",
                new JsonTableColumn("WORKER", "worker_id"),
                new JsonTableColumn("STATE", worker => StateNameFormatter.FormatWorkerState(worker.GetText("state"))),
                new JsonTableColumn("LOAD", worker => $"{GetUsedSlotCount(worker)}/{worker.GetText("max_concurrency")}"),
                new JsonTableColumn("ENVIRONMENTS", "environments"),
                new JsonTableColumn("CAPABILITIES", "capabilities") { IsOptional = true },
                new JsonTableColumn("SEGMENT", "network_segment") { IsOptional = true },
                new JsonTableColumn("HEARTBEAT", worker => worker.GetLocalTimeText("last_heartbeat_at")),
                new JsonTableColumn("VERSION", "version") { IsOptional = true },
                new JsonTableColumn("REASON", "reason") { IsFreeText = true });
            if (!call.Printer.IsJson)
                foreach (var worker in page.GetItems("items")) PrintProblems(call.Printer, worker);
            return exitCode;
        });
    }

    private static Command CreateShowCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var command = new Command("show", "Show the details of a worker") { id };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var worker = await call.Api.GetAsync(GetWorkerPath(call.GetValue(id)), call.CancellationToken);
            return call.Printer.PrintResponse(worker, () => PrintWorker(call.Printer, worker));
        });
    }

    private static Command CreateWorkerActionCommand(CliContext context, string verb, string description, bool requiresReason = true)
    {
        var id = CreateIdArgument();
        var reason = new Option<string?>("--reason", "-r")
        {
            Description = "Reason, recorded in the audit log",
            Required = requiresReason,
            HelpName = "TEXT",
        };
        var command = new Command(verb, description) { id, reason };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var worker = await call.Api.PostAsync(
                GetWorkerPath(call.GetValue(id), "/" + verb),
                json =>
                {
                    if (call.GetValue(reason) is { } reasonText) json.WriteString("reason", reasonText);
                },
                RunStartCommand.CreateIdempotencyKey(),
                call.CancellationToken
            );
            return call.Printer.PrintResponse(worker, () => PrintWorker(call.Printer, worker));
        });
    }

    private static string FormatQueryParameter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    /// <summary>Returns the number of occupied slots. Sessions that are waiting for a person do not occupy one.</summary>
    private static long GetUsedSlotCount(JsonElement worker) =>
        (worker.GetInt64OrNull("current_load") ?? 0) - (worker.GetInt64OrNull("waiting") ?? 0);

    private static void PrintProblems(CliOutputPrinter printer, JsonElement worker)
    {
        if (worker.GetText("preset_problem") is { Length: > 0 } problem) printer.PrintStatus("warning: " + problem);
        if (worker.GetText("sandbox_problem") is { Length: > 0 } sandbox) printer.PrintStatus("warning: " + sandbox);
    }

    private static void PrintWorker(CliOutputPrinter printer, JsonElement worker)
    {
        printer.PrintFields(
            ("worker", worker.GetText("worker_id")),
            ("state", StateNameFormatter.FormatWorkerState(worker.GetText("state"))
                + (worker.GetText("reason") is { Length: > 0 } reason ? $" ({reason})" : "")),
            ("load", $"{GetUsedSlotCount(worker)} of {worker.GetText("max_concurrency")}"),
            ("runs", worker.GetText("sessions")),
            ("environments", worker.GetText("environments")),
            ("capabilities", worker.GetText("capabilities")),
            ("segment", worker.GetText("network_segment")),
            ("sandbox", worker.GetText("sandbox")),
            ("transport", worker.GetText("transport")),
            ("version", worker.GetText("version")),
            ("registered", worker.GetLocalTimeText("registered_at")),
            ("heartbeat", worker.GetLocalTimeText("last_heartbeat_at")));
        PrintProblems(printer, worker);
        foreach (var assignment in worker.GetItems("assignments"))
            printer.PrintLine(
                $"assignment {assignment.GetText("assignment_id")}: run {assignment.GetText("session_id")}{(assignment.IsTrue("running") ? ", running a step" : "")}"
            );
    }
}
