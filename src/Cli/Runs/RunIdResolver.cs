using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>An argument that accepts a run ID or a ticket.</summary>
internal sealed class RunIdArgument(string name) : Argument<string>(name)
{
    /// <summary>Whether a ticket selects its latest change, even if reads followed it.</summary>
    internal bool SkipsReads { get; init; }
}

/// <summary>An option that accepts a run ID or a ticket.</summary>
internal sealed class RunIdOption(string name) : Option<string>(name);

/// <summary>Converts the run IDs and tickets on a command line to run IDs.</summary>
internal static class RunIdResolver
{
    internal static async Task ResolveAllAsync(ApiCommandContext call)
    {
        var command = call.Parsed.CommandResult.Command;
        foreach (var argument in command.Arguments.OfType<RunIdArgument>())
            if (call.Parsed.GetValue(argument) is { } text) call.RunIds[argument] = await ResolveAsync(call, text, argument.SkipsReads);
        foreach (var option in command.Options.OfType<RunIdOption>())
            if (call.Parsed.GetValue(option) is { } text) call.RunIds[option] = await ResolveAsync(call, text, skipsReads: false);
    }

    /// <summary>Returns the run with the given number, or the ticket's active run, or else the ticket's latest run.</summary>
    private static async Task<long> ResolveAsync(ApiCommandContext call, string text, bool skipsReads)
    {
        if (long.TryParse(text, CultureInfo.InvariantCulture, out var id)) return id;
        if (string.IsNullOrWhiteSpace(text)) throw new CliFailureException("the run ID is empty. Specify a run ID or a ticket.", ExitCodes.Usage);
        var page = await call.Client.Executions.GetAsync(new() { Limit = 50, Steps = false, TicketId = text }, call.CancellationToken);
        var runs = page.Items.ToList();
        var active = runs.FindAll(run => run.State is not ("completed" or "failed" or "cancelled"));
        // A rejected run stays paused beside the request that replaces it, but has nothing to approve or undo.
        if (skipsReads || (active.Count > 1 && call.Parsed.CommandResult.Command.Name is "approve" or "reject" or "approvals"))
            active.RemoveAll(run => run.Recap.Outcome == "rejected");
        if (active.Count > 1)
            throw new CliFailureException(
                $"ticket {text} has several active runs ({string.Join(", ", active.Select(run => run.SessionId))}). Specify a run ID.",
                ExitCodes.Usage);
        var changes = skipsReads && runs.Count > 1 ? await ListChangesAsync(call, active.Concat(runs)).Take(2).ToListAsync() : [];
        if (changes is [var change, ..])
        {
            call.Printer.PrintStatus($"using run {change}, the latest change for {text}");
            if (changes.Count > 1)
                call.Printer.PrintStatus($"to undo the ticket's earlier changes too: {CliExecutable.Name} run undo --all {ShellQuoting.Quote(text)}");
            return change;
        }

        id = active.Concat(runs).FirstOrDefault()?.SessionId
            ?? throw new CliFailureException($"'{text}' does not match a run ID or the ticket of any run. To list runs: {CliExecutable.Name} run list");
        if (runs.Count > 1) call.Printer.PrintStatus($"using run {id}, the {(active.Count > 0 ? "active" : "latest")} run for {text}");
        return id;
    }

    /// <summary>Lists the runs that are not evidently reads, so that an older change is never selected in place of a newer one.</summary>
    private static async IAsyncEnumerable<long> ListChangesAsync(ApiCommandContext call, IEnumerable<SessionView> runs)
    {
        foreach (var id in runs.Select(run => run.SessionId).Distinct())
        {
            var run = await call.Client.Executions[id].GetAsync(call.CancellationToken);
            if (!run.Steps.Any() || !run.Steps.All(IsRead))
                yield return id;
        }
    }

    // A command that looks like a read, but is not proven to be one, has the action "unknown".
    internal static bool IsRead(StepView step) => step.Effect is { Action: "read" } or { Action: "unknown", Reversal: "none" };
}
