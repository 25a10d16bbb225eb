using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Lets the person at the terminal decide about a run that a failed health check has paused.</summary>
/// <param name="choose">Asks a question, and returns one of the choices, or null for no answer.</param>
internal sealed class HealthQuestion(ApiCommandContext call, Func<string, List<string>, Task<string?>> choose)
{
    private const string Keep = "keep";
    private const string Check = "check again";
    private const string Undo = "undo";

    internal static HealthQuestion ForCommand(ApiCommandContext call) =>
        new(call, (question, choices) => TerminalPrompt.ChooseAsync(call.Context, question, choices, call.CancellationToken));

    /// <summary>Asks for as long as the run is paused at a health check, and returns the final exit code.</summary>
    /// <param name="watch">Follows the continued run from its paused state, and returns its exit code.</param>
    internal async Task<int> DecideAsync(SessionView started, int exitCode, Func<SessionView, SessionView, Task<int>> watch)
    {
        if (!call.IsInteractive || !started.Steps.Any(step => step.Rollback.Automatic))
            return exitCode;
        var resource = call.Client.Executions[started.SessionId];
        while (exitCode != 0 && !call.CancellationToken.IsCancellationRequested)
        {
            var paused = await resource.GetAsync(call.CancellationToken);
            if (!IsOpen(paused))
                break;
            Explain(paused);
            var choice = await choose("[k]eep, [c]heck again, [u]ndo? ", [Keep, Check, Undo]) ?? Keep;
            // A closed terminal is no decision, so the run stays paused.
            if (ShutdownSignalHandler.IsTerminated)
                return ExitCodes.StillRunning;
            if (choice == Keep)
            {
                var kept = await CommandInterrupter.FinishRequestAsync(call, patient => KeepAsync(patient, paused));
                call.Printer.PrintStatus($"the changes stay; to undo them: {CliExecutable.Name} run undo {kept.SessionId}");
                return (int?)paused.Steps.Select(step => step.ExitCode).LastOrDefault(code => code > 0) ?? ExitCodes.Failed;
            }

            var directive = new DirectiveRequest { Directive = choice == Undo ? "rollback" : "retry", Reason = $"the requester chose to {choice}" };
            await RequireUnchangedAsync(call, paused);
            exitCode = await watch(await resource.Directive.PostAsync(directive, call.CancellationToken), paused);
        }

        return exitCode;
    }

    /// <summary>An undo also reverses the hosts that have finished without a failure.</summary>
    internal static void PrintUndoneHosts(ApiCommandContext call, SessionView run)
    {
        var hosts = run.Steps.Where(step => step.Rollback.Exists).SelectMany(step => step.Hosts)
            .Where(host => host.Outcome is "succeeded" or "failed").Select(host => host.Host).Distinct(StringComparer.Ordinal).ToList();
        var failed = run.Steps.SelectMany(step => step.Hosts).Where(host => host.State == "failed").Select(host => host.Host);
        if (hosts.Except(failed, StringComparer.Ordinal).Any() && run.Directives.All(directive => directive.IrreversibleStep is null))
            call.Printer.PrintStatus($"an undo covers {RangeListFormatter.FormatNames(hosts)}");
    }

    private static bool IsOpen(SessionView run) => run.Directives.Any(directive => directive.IsHealthCheck);

    private static async Task<SessionView> KeepAsync(ApiCommandContext call, SessionView paused)
    {
        await RequireUnchangedAsync(call, paused);
        var request = new CancelRequest { Reason = "the requester kept the changes after a failed health check" };
        return await call.Client.Executions[paused.SessionId].Cancel.PostAsync(request, call.CancellationToken);
    }

    /// <summary>A late answer must not cancel or reverse what someone else has started meanwhile.</summary>
    private static async Task RequireUnchangedAsync(ApiCommandContext call, SessionView paused)
    {
        var id = paused.SessionId;
        if (!IsOpen(await call.Client.Executions[id].GetAsync(call.CancellationToken)))
            throw new CliFailureException($"someone else has decided about run {id}. For its state: {CliExecutable.Name} run show {id}");
    }

    private void Explain(SessionView run)
    {
        var failed = run.Steps.Last(step => step.State == "failed").Hosts.Where(host => host.State == "failed").ToList();
        var skipped = failed.Exists(host => host.Health.HasSkippedChanges) ? ", and the rest of the line did not run" : "";
        call.Printer.PrintStatus($"the health check failed on {string.Join(", ", failed.Select(host => host.Host))}{skipped}");
        PrintUndoneHosts(call, run);
        var reasons = run.Steps.SelectMany(step => step.Hosts).Select(host => host.Health.KeepReason).ToList();
        if (reasons.Contains("starting"))
            call.Printer.PrintStatus("Warning: a container is still starting, and may be migrating its data, which an undo does not restore");
        else if (reasons.Contains("new_image"))
            call.Printer.PrintStatus("Warning: the new image may have migrated its data, which an undo does not restore");
        else if (reasons.Contains("started"))
            call.Printer.PrintStatus("Warning: an undo stops the services that were not running before");
        if (run.Directives.FirstOrDefault(directive => directive.IrreversibleStep is not null) is { } undo)
            call.Printer.PrintStatus($"undo: {undo.Effect}");
    }
}
