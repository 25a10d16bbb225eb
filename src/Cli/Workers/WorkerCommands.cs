using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Client.Resources;
using Cavra.Actors.Policy.Workers;

namespace Cavra.Actors.Cli.Workers;

/// <summary>Implements <c>cavra worker</c>, which manages the workers that run steps.</summary>
internal static class WorkerCommands
{
    private const int MaxListedCapabilities = 4;

    internal static Command Create(CliContext context)
    {
        var command = new Command("worker", "Manage the workers that run steps")
        {
            CreateListCommand(context),
            CreateShowCommand(context),
            CreateDrainCommand(context),
            CreateWorkerActionCommand(context, "undrain", "Resume assigning runs to a drained worker",
                (worker, reason, call) => worker.Undrain.PostAsync(reason, call.CancellationToken)),
            CreateWorkerActionCommand(
                context,
                "unregister",
                "Remove a worker so that its ID can be reused\nIt stays out until it joins with a new token.",
                (worker, reason, call) => worker.Unregister.PostAsync(reason, call.CancellationToken),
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

    private static Command CreateListCommand(CliContext context)
    {
        var state = new Option<string?>("--state")
        {
            Description = "Filter by state: idle, assigned, executing (running a step), errored, offline or draining",
            HelpName = "STATE",
        };
        var environment = new Option<string?>("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" };
        var command = new Command("list", "List workers") { state, environment };
        // The built-in capabilities come from the runbook model, which the native CLI omits.
        if (!ManagedCliLauncher.IsManagedProcess) return command.WithApiOptions(context).DelegateToManagedCli();
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var page = await call.Client.Workers.GetAsync(
                new() { Limit = 200, State = call.GetValue(state), Environment = call.GetValue(environment) }, call.CancellationToken);
            var exitCode = call.Printer.PrintPage(
                page,
                "no workers are registered",
                new("WORKER", worker => worker.WorkerId),
                new("STATE", worker => StateNameFormatter.FormatWorkerState(worker.State)),
                new("LOAD", worker => $"{GetUsedSlotCount(worker)}/{worker.MaxConcurrency}"),
                new("ENVIRONMENTS", worker => worker.Environments.ToText()),
                // Scripts search redirected output for a capability, so abbreviate only on a terminal.
                new("CAPABILITIES", w => call.Printer.MaxWidth is null ? w.Capabilities.ToText() : SummarizeCapabilities(w.Capabilities))
                {
                    IsOptional = true,
                },
                new("SEGMENT", worker => worker.NetworkSegment) { IsOptional = true },
                new("HEARTBEAT", worker => worker.LastHeartbeatAt.ToLocalTimeText()),
                new("VERSION", worker => worker.Version) { IsOptional = true },
                new("REASON", worker => worker.Reason) { IsFreeText = true });
            if (!call.Printer.IsJson)
                foreach (var worker in page.Items) PrintProblems(call.Printer, worker);
            return exitCode;
        });
    }

    private static Command CreateShowCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var command = new Command("show", "Show the details of a worker") { id };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var worker = await call.Client.Workers[call.GetValue(id)].GetAsync(call.CancellationToken);
            return call.Printer.PrintResponse(worker, () => PrintWorker(call.Printer, worker));
        });
    }

    private static Command CreateDrainCommand(CliContext context)
    {
        var keep = new Option<bool>("--keep") { Description = "Keep the worker drained across restarts, until you undrain it" };
        var command = CreateWorkerActionCommand(context, "drain", "Stop assigning runs to a worker and let its active runs finish",
            (worker, reason, call) => call.GetValue(keep)
                ? worker.Drain.Keep.PostAsync(reason, call.CancellationToken)
                : worker.Drain.PostAsync(reason, call.CancellationToken));
        command.Add(keep);
        return command;
    }

    private static Command CreateWorkerActionCommand(
        CliContext context, string verb, string description, Func<WorkersItemResource, WorkerReason, ApiCommandContext, Task<WorkerView>> send,
        bool requiresReason = true)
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
            var worker = await send(call.Client.Workers[call.GetValue(id)], new() { Reason = call.GetValue(reason) }, call);
            return call.Printer.PrintResponse(worker, () => PrintWorker(call.Printer, worker));
        });
    }

    /// <summary>Names the first few capabilities. A worker has dozens, and most are built in, so its own come first.</summary>
    private static string SummarizeCapabilities(IReadOnlyList<string> capabilities)
    {
        if (capabilities.Count <= MaxListedCapabilities) return capabilities.ToText();
        var builtIn = WorkerCapabilityResolver.BuiltInCapabilities.Select(capability => capability.Name).ToList();
        return $"{capabilities.OrderBy(name => builtIn.IndexOf(name)).Take(MaxListedCapabilities).ToText()} "
            + $"(+{capabilities.Count - MaxListedCapabilities})";
    }

    /// <summary>Returns the number of occupied slots. Sessions that are waiting for a person do not occupy one.</summary>
    private static long GetUsedSlotCount(WorkerView worker) => worker.CurrentLoad - worker.Waiting;

    private static void PrintProblems(CliOutputPrinter printer, WorkerView worker)
    {
        if (worker.PresetProblem.Length > 0) printer.PrintStatus("warning: " + worker.PresetProblem);
        if (worker.SandboxProblem.Length > 0) printer.PrintStatus("warning: " + worker.SandboxProblem);
    }

    private static void PrintWorker(CliOutputPrinter printer, WorkerView worker)
    {
        printer.PrintFields(
            ("worker", worker.WorkerId),
            ("state", StateNameFormatter.FormatWorkerState(worker.State) + (worker.Reason.Length > 0 ? $" ({worker.Reason})" : "")),
            ("load", $"{GetUsedSlotCount(worker)} of {worker.MaxConcurrency}"),
            ("runs", worker.Sessions.ToText()),
            ("environments", worker.Environments.ToText()),
            ("capabilities", worker.Capabilities.ToText()),
            ("segment", worker.NetworkSegment),
            ("sandbox", worker.Sandbox.ToText()),
            ("transport", worker.Transport),
            ("version", worker.Version),
            ("registered", worker.RegisteredAt.ToLocalTimeText()),
            ("heartbeat", worker.LastHeartbeatAt.ToLocalTimeText()));
        PrintProblems(printer, worker);
        foreach (var assignment in worker.Assignments)
            printer.PrintLine($"assignment {assignment.AssignmentId}: run {assignment.SessionId}{(assignment.Running ? ", running a step" : "")}");
    }
}
