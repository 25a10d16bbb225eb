using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the totals and the per-host progress that the API calculates for a run.</summary>
internal static class RunTotalsPrinter
{
    /// <summary>Prints the totals of a large run, followed by its first failed and running hosts.</summary>
    internal static void PrintTotals(CliOutputPrinter printer, SessionView session)
    {
        var id = session.SessionId;
        var summary = session.Summary;
        var total = summary.ReadOwnTotals().Sum(s => s.Count);
        var stepCounts = summary.ReadOwnTotals().Select(s => $"{s.Count} {StateNameFormatter.FormatStepState(s.State)}");
        printer.PrintLine("");
        printer.PrintWrapped($"{total} steps: {string.Join(", ", stepCounts)}. To list them: {CliExecutable.Name} run steps {id}");
        if (summary.HostCounts.Total == 0) return;
        printer.PrintWrapped($"{FormatHostCounts(summary.HostCounts)}. To list them: {CliExecutable.Name} run hosts {id}");
        var hosts = summary.Hosts.Where(h => h.State != "pending").ToList();
        if (hosts.Count == 0) return;
        printer.PrintLine("");
        PrintHostTable(printer, hosts);
    }

    internal static void PrintHostTable(CliOutputPrinter printer, IEnumerable<RunHost> hosts) => printer.PrintTable(
        hosts,
        "no hosts",
        new("HOST", host => host.Host),
        new("STATE", FormatHostState),
        new("STEPS DONE", host => $"{host.StepsDone - (host.PreviewsDone ?? 0)} of {host.StepCount - (host.PreviewCount ?? 0)}"),
        new("STEP", host => host.State == "succeeded" ? "" : host.StepNumber.ToText()),
        new("EXIT", host => host.Failure.ExitCode.ToText()),
        new("DETAIL", host => host.Failure.Detail) { IsWrapped = true });

    private static string FormatHostState(RunHost host) => host.Failure is { Exists: true } failure
        ? HostResultFormatter.FormatState(failure) + StateNameFormatter.FormatReason(failure.Reason)
        : StateNameFormatter.FormatStepState(host.State);

    private static string FormatHostCounts(HostCounts counts)
    {
        (long Count, string State)[] states =
        [
            (counts.Succeeded, "succeeded"), (counts.Failed, "failed"), (counts.RolledBack, "rolled back"), (counts.Running, "running"),
            (counts.Pending, "pending"),
        ];
        return $"{counts.Total} {(counts.Total == 1 ? "host" : "hosts")}: "
            + string.Join(", ", states.Where(s => s.Count > 0).Select(s => $"{s.Count} {s.State}"));
    }
}
