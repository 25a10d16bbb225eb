using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the totals and the per-host progress that the API calculates for a run.</summary>
internal static class RunTotalsPrinter
{
    private static readonly string[] HostStates = ["succeeded", "failed", "rolled_back", "running", "pending"];

    /// <summary>Prints the totals of a large run, followed by its first failed and running hosts.</summary>
    internal static void PrintTotals(CliOutputPrinter printer, JsonElement session)
    {
        var (id, summary) = (session.GetText("session_id"), session.GetByPath("summary"));
        var stepCounts = summary.GetItems("step_states").Select(s => $"{s.GetText("count")} {StateNameFormatter.FormatStepState(s.GetText("state"))}");
        printer.PrintLine("");
        printer.PrintWrapped($"{summary.GetText("step_count")} steps: {string.Join(", ", stepCounts)}. To list them: {CliExecutable.Name} run steps {id}");
        if (summary.GetInt64OrNull("host_counts.total") is not > 0) return;
        printer.PrintWrapped($"{FormatHostCounts(summary.GetByPath("host_counts"))}. To list them: {CliExecutable.Name} run hosts {id}");
        var hosts = summary.GetItems("hosts").Where(h => h.GetText("state") != "pending").ToList();
        if (hosts.Count == 0) return;
        printer.PrintLine("");
        PrintHostTable(printer, hosts);
    }

    internal static void PrintHostTable(CliOutputPrinter printer, IEnumerable<JsonElement> hosts) => printer.PrintTable(
        hosts,
        "no hosts",
        new JsonTableColumn("HOST", "host"),
        new JsonTableColumn("STATE", FormatHostState),
        new JsonTableColumn("STEPS DONE", host => $"{host.GetText("steps_done")} of {host.GetText("step_count")}"),
        new JsonTableColumn("STEP", host => host.GetText("state") == "succeeded" ? "" : host.GetText("step_number")),
        new JsonTableColumn("EXIT", "failure.exit_code"),
        new JsonTableColumn("DETAIL", "failure.detail") { IsWrapped = true });

    private static string FormatHostState(JsonElement host) => host.GetByPath("failure") is { ValueKind: JsonValueKind.Object } failure
        ? HostResultFormatter.FormatState(failure) + (failure.GetText("reason") is { Length: > 0 } reason ? $" ({reason.Replace('_', ' ')})" : "")
        : StateNameFormatter.FormatStepState(host.GetText("state"));

    private static string FormatHostCounts(JsonElement counts) =>
        $"{counts.GetText("total")} {(counts.GetInt64OrNull("total") == 1 ? "host" : "hosts")}: " + string.Join(", ", HostStates
            .Where(state => counts.GetInt64OrNull(state) > 0).Select(state => $"{counts.GetText(state)} {StateNameFormatter.FormatStepState(state)}"));
}
