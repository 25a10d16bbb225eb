using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints steps for previews, approval lists and runs. The API uses the same step field names in all three.</summary>
internal static class StepSheet
{
    // If a run has more steps than this, tables omit the pending or successful steps that have the same state as their neighbors.
    internal const int MostShown = 100;

    /// <summary>Prints a table with one row per step.</summary>
    /// <param name="plan">The plan or session that contains the steps.</param>
    /// <param name="own">Additional columns to show between the step's name and its command.</param>
    internal static void Table(Printer printer, JsonElement plan, params Column[] own)
    {
        var steps = plan.Items("steps").ToList();
        var shown = steps.Count <= MostShown ? steps : [.. steps.Where((step, at) => IsOfNote(steps, step, at)).Take(MostShown)];
        printer.Table(
            shown,
            "no steps",
            [new("STEP", "step_number"), new("PHASE", "phase"), new("NAME", "name"), .. own, new("COMMAND", Command)]);
        if (shown.Count < steps.Count) printer.Line($"Showing {shown.Count} of {steps.Count} steps. Use -o json to see all.");
    }

    /// <summary>
    /// Returns whether a step stays in a shortened table: it is first, last, failed or running, or its state differs from that of an
    /// adjacent step.
    /// </summary>
    private static bool IsOfNote(List<JsonElement> steps, JsonElement step, int at) =>
        at == 0 || at == steps.Count - 1 || step.Text("state") is "failed" or "running" || step.Items("hosts").Any(HostResult.HasFailed)
        || step.Text("state") != steps[at - 1].Text("state") || step.Text("state") != steps[at + 1].Text("state");

    /// <summary>
    /// Prints the details that an approver needs in addition to the command: the rollback and everything that the step can access.
    /// </summary>
    internal static void Print(Printer printer, JsonElement step)
    {
        Fact(printer, "rollback", step.IsTrue("irreversible") ? "none (irreversible)" : step.Command("rollback.command") + AsAnother(step));
        Fact(printer, "skipped", step.Text("omitted"));
        Fact(printer, "when", step.Text("when"));
        Fact(printer, "needs", step.Text("needs"));
        Fact(printer, "where", Where(step));
        Fact(printer, "login", RangeText.Of(step.Items("logins").Select(JsonRead.Shown)));
        Fact(printer, "limit", step.Number("timeout_s") is { } limit ? DurationText.Format(TimeSpan.FromSeconds(limit)) : "");
        Fact(printer, "acts on", Targets(step) + Budget(step.At("action_budget")));
        Fact(printer, "changes", step.Text("writable"));
        Fact(printer, "reaches", step.Text("network"));
        Fact(printer, "gets", step.Text("credentials"));
        Fields(printer, step);
        foreach (var file in step.Items("files"))
            Fact(printer, "file", $"{file.Text("name")}, {file.Text("size")} bytes, sha256 {file.Text("sha256")}");
    }

    /// <summary>Formats the targets that the step locks, excluding its hosts, which are listed separately.</summary>
    private static string Targets(JsonElement step)
    {
        var hosts = step.Items("hosts").Select(h => "host:" + JsonRead.Shown(h)).ToHashSet();
        return RangeText.Of(step.Items("targets").Select(JsonRead.Shown).Where(t => !hosts.Contains(t)));
    }

    /// <summary>Prints the fields that the runbook declares for the step.</summary>
    internal static void Fields(Printer printer, JsonElement step)
    {
        foreach (var field in step.Items("fields"))
            Fact(printer, field.Text("name"), field.Text("value"));
    }

    /// <summary>Formats a step's command as one line, prefixed with the user that it runs as.</summary>
    private static string Command(JsonElement step) =>
        (Account(step) is { Length: > 0 } account ? $"as {account}: " : "") + step.CommandSummary("command");

    /// <summary>Returns the user that the step runs as on its hosts, or an empty string for the login user.</summary>
    internal static string Account(JsonElement step) => step.Items("fields").FirstOrDefault(f => f.Text("name") == "become").Text("value");

    /// <summary>Returns whether the step runs on inventory hosts, where there is no sandbox.</summary>
    internal static bool IsOnHosts(JsonElement step) => step.Items("hosts").Any();

    /// <summary>Returns whether a person performs the step instead of a command.</summary>
    internal static bool IsByHand(JsonElement step) => step.Items("fields").Any(f => f.Text("name") == "ask");

    /// <summary>Describes where the step runs: in a sandbox, on the worker's machine, or on hosts with their rollout strategy.</summary>
    private static string Where(JsonElement step)
    {
        var hosts = step.Items("hosts").Select(JsonRead.Shown).ToList();
        // Approvals created by older releases do not include step details.
        if (hosts.Count == 0) return step.ValueKind != JsonValueKind.Object || IsByHand(step) ? "" : step.Text("connector") switch
        {
            "" or "command" => "in a sandbox on the worker",
            "host" => "on the worker's own machine, read-only",
            _ => "",
        };
        return $"{OnHosts(step, hosts)}, without a sandbox";
    }

    private static string OnHosts(JsonElement step, List<string> hosts)
    {
        if (hosts.Count == 1) return $"on {hosts[0]}";
        var canary = step.Number("rollout.canary") is > 0 and var first ? $", starting with {first}" : "";
        var stop = step.Number("rollout.stop_after") is { } after && after < hosts.Count ? $", stopping after {after} failed host(s)" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"on {hosts.Count} hosts, {step.Number("rollout.at_once") ?? 1} at a time{canary}{stop}: {RangeText.Of(hosts)}"
        );
    }

    private static string AsAnother(JsonElement step)
    {
        var (own, back) = (Account(step), step.Text("rollback.become"));
        return own == back || step.Command("rollback.command").Length == 0 ? "" : $" (as {(back.Length > 0 ? back : "the login user")})";
    }

    // Prints a labeled value in full. The lines of a multiline value, such as a script, are aligned.
    private static void Fact(Printer printer, string name, string text)
    {
        if (text.Length == 0) return;
        foreach (var line in text.TrimEnd('\n').Split('\n'))
        {
            printer.Line($"    {name,-8} {line.TrimEnd('\r')}");
            name = "";
        }
    }

    private static string Budget(JsonElement budget)
    {
        if (budget.Number("max") is not { } max || budget.Number("per_seconds") is not { } seconds) return "";
        var used = budget.Items("used").Select(u => u.Number("count") ?? 0).DefaultIfEmpty().Max();
        var rest = budget.IsTrue("exhausted") ? ", so approval is required" : "";
        return string.Create(CultureInfo.InvariantCulture, $" ({used} of {max} actions used in the last {TimeSpan.FromSeconds(seconds):c}{rest})");
    }
}
