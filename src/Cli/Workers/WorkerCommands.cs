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
            List(context),
            Show(context),
            Steer(context, "drain", "Stop assigning runs to a worker and let its active runs finish"),
            Steer(context, "undrain", "Resume assigning runs to a drained worker"),
            Steer(
                context,
                "unregister",
                "Unregister a worker and free its name\nStop the worker first, or it will register again.",
                isReasonNeeded: false
            ),
            WorkerEnroll.Create(context),
        };
        WorkerCheck.AddTo(command, context);
        return command;
    }

    private static Argument<string> Id() => new("ID") { Description = "Worker ID" };

    private static string Path(string id, string rest = "") => $"/api/v1/workers/{Uri.EscapeDataString(id)}{rest}";

    private static Command List(CliContext context)
    {
        var state = new Option<string?>("--state")
        {
            Description = "Filter by state: idle, assigned, executing (busy), errored, offline or draining",
            HelpName = "STATE",
        };
        var environment = new Option<string?>("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" };
        var command = new Command("list", "List workers") { state, environment };
        return command.Acting(context, "viewer", async call =>
        {
            var query = "?limit=200" + Filter("state", call.Value(state)) + Filter("environment", call.Value(environment));
            var page = await call.Api.GetAsync("/api/v1/workers" + query, call.Stop);
            return call.Printer.Page(
                page,
                "no workers are registered",
                new Column("WORKER", "worker_id"),
                new Column("STATE", worker => StateNames.FormatWorker(worker.Text("state"))),
                new Column("LOAD", worker => $"{Load(worker)}/{worker.Text("max_concurrency")}"),
                new Column("ENVIRONMENTS", "environments"),
                new Column("CAPABILITIES", "capabilities"),
                new Column("SEGMENT", "network_segment"),
                new Column("HEARTBEAT", worker => worker.Time("last_heartbeat_at")),
                new Column("VERSION", "version"),
                new Column("REASON", "reason"));
        });
    }

    private static Command Show(CliContext context)
    {
        var id = Id();
        var command = new Command("show", "Show a worker") { id };
        return command.Acting(context, "viewer", async call =>
        {
            var worker = await call.Api.GetAsync(Path(call.Value(id)), call.Stop);
            return call.Printer.Answer(worker, () => Print(call.Printer, worker));
        });
    }

    private static Command Steer(CliContext context, string verb, string description, bool isReasonNeeded = true)
    {
        var id = Id();
        var reason = new Option<string?>("--reason", "-r")
        {
            Description = "Reason, recorded in the audit log",
            Required = isReasonNeeded,
            HelpName = "TEXT",
        };
        var command = new Command(verb, description) { id, reason };
        return command.Acting(context, "admin", async call =>
        {
            var worker = await call.Api.PostAsync(
                Path(call.Value(id), "/" + verb),
                json =>
                {
                    if (call.Value(reason) is { } why) json.WriteString("reason", why);
                },
                RunStart.NewKey(),
                call.Stop
            );
            return call.Printer.Answer(worker, () => Print(call.Printer, worker));
        });
    }

    private static string Filter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    /// <summary>Returns the number of occupied slots. Sessions that are waiting for a person do not occupy one.</summary>
    private static long Load(JsonElement worker) => (worker.Number("current_load") ?? 0) - (worker.Number("waiting") ?? 0);

    private static void Print(Printer printer, JsonElement worker)
    {
        printer.Facts(
            ("worker", worker.Text("worker_id")),
            ("state", StateNames.FormatWorker(worker.Text("state")) + (worker.Text("reason") is { Length: > 0 } reason ? $" ({reason})" : "")),
            ("load", $"{Load(worker)} of {worker.Text("max_concurrency")}"),
            ("runs", worker.Text("sessions")),
            ("environments", worker.Text("environments")),
            ("capabilities", worker.Text("capabilities")),
            ("segment", worker.Text("network_segment")),
            ("sandbox", worker.Text("sandbox")),
            ("transport", worker.Text("transport")),
            ("version", worker.Text("version")),
            ("registered", worker.Time("registered_at")),
            ("heartbeat", worker.Time("last_heartbeat_at")));
        foreach (var assignment in worker.Items("assignments"))
            printer.Line(
                $"assignment {assignment.Text("assignment_id")}: run {assignment.Text("session_id")}{(assignment.IsTrue("running") ? ", running a step" : "")}"
            );
    }
}
