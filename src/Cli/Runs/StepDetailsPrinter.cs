using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints steps for previews, approval lists and runs. The API uses the same step field names in all three.</summary>
internal static class StepDetailsPrinter
{
    // If a run has more steps than this, tables omit the pending or successful steps that have the same state as their neighbors.
    internal const int MaxStepsShown = 100;
    private const int MinWidthForAllColumns = 150;

    /// <summary>Prints a table with one row per step.</summary>
    /// <param name="plan">The plan or session that contains the steps.</param>
    /// <param name="extraColumns">Additional columns to show between the step's name and its command.</param>
    internal static void PrintStepTable(CliOutputPrinter printer, JsonElement plan, params JsonTableColumn[] extraColumns)
    {
        var steps = plan.GetItems("steps").ToList();
        var shown = steps.Count <= MaxStepsShown ? steps : [.. steps.Where((step, index) => IsNotableStep(steps, step, index)).Take(MaxStepsShown)];
        // On a terminal, a plan's commands matter more than its phases, and a run's step names matter more than its commands.
        JsonTableColumn[] columns =
        [
            new("STEP", "step_number"), new("PHASE", "phase") { IsOptional = true }, new("NAME", "name") { IsFreeText = true }, .. extraColumns,
        ];
        var command = new JsonTableColumn("COMMAND", FormatCommandSummary) { IsFreeText = true, IsOptional = plan.GetText("session_id").Length > 0 };
        printer.PrintTable(shown, "no steps", [.. columns.Where(c => !c.IsOptional || printer.MaxWidth is null or >= MinWidthForAllColumns), command]);
        var total = plan.GetInt64OrNull("summary.step_count") ?? steps.Count;
        if (shown.Count < total) printer.PrintLine($"Showing {shown.Count} of {total} steps. Use -o json to see all.");
    }

    /// <summary>
    /// Returns whether a step stays in a shortened table: it is first, last, failed or running, or its state differs from that of an
    /// adjacent step.
    /// </summary>
    private static bool IsNotableStep(List<JsonElement> steps, JsonElement step, int index) =>
        index == 0 || index == steps.Count - 1 || step.GetText("state") is "failed" or "running"
            || step.GetItems("hosts").Any(HostResultFormatter.HasFailed)
        || step.GetText("state") != steps[index - 1].GetText("state") || step.GetText("state") != steps[index + 1].GetText("state");

    /// <summary>
    /// Prints the details that an approver needs in addition to the command: the rollback and everything that the step can access.
    /// </summary>
    internal static void PrintStepDetails(CliOutputPrinter printer, JsonElement step)
    {
        PrintField(printer, "rollback", step.IsTrue("irreversible")
            ? "none (irreversible)"
            : step.GetCommandText("rollback.command") + FormatRollbackUser(step));
        PrintField(printer, "skipped", step.GetText("omitted"));
        PrintField(printer, "when", step.GetText("when"));
        PrintField(printer, "needs", step.GetText("needs"));
        PrintField(printer, "where", FormatLocation(step));
        PrintField(printer, "login", RangeListFormatter.FormatNames(step.GetItems("logins").Select(ApiJsonExtensions.ToDisplayString)));
        PrintField(printer, "limit", step.GetInt64OrNull("timeout_s") is { } timeoutSeconds
            ? DurationFormat.Format(TimeSpan.FromSeconds(timeoutSeconds))
            : "");
        PrintField(printer, "acts on", FormatLockTargets(step) + FormatActionBudget(step.GetByPath("action_budget")));
        PrintField(printer, "changes", step.GetText("writable"));
        PrintField(printer, "reaches", step.GetText("network"));
        PrintField(printer, "gets", step.GetText("credentials"));
        PrintStepFields(printer, step);
        foreach (var file in step.GetItems("files"))
            PrintField(printer, "file", $"{file.GetText("name")}, {file.GetText("size")} bytes, sha256 {file.GetText("sha256")}");
    }

    /// <summary>Formats the targets that the step locks, excluding its hosts, which are listed separately.</summary>
    private static string FormatLockTargets(JsonElement step)
    {
        var hosts = step.GetItems("hosts").Select(h => "host:" + ApiJsonExtensions.ToDisplayString(h)).ToHashSet();
        return RangeListFormatter.FormatNames(step.GetItems("targets").Select(ApiJsonExtensions.ToDisplayString).Where(t => !hosts.Contains(t)));
    }

    /// <summary>Prints the fields that the runbook declares for the step.</summary>
    internal static void PrintStepFields(CliOutputPrinter printer, JsonElement step)
    {
        foreach (var field in step.GetItems("fields"))
            PrintField(printer, field.GetText("name"), field.GetText("value"));
    }

    /// <summary>Formats a step's command as one line, prefixed with the user that it runs as.</summary>
    private static string FormatCommandSummary(JsonElement step) =>
        (GetBecomeUser(step) is { Length: > 0 } account ? $"as {account}: " : "") + step.GetCommandSummary("command");

    /// <summary>Returns the user that the step runs as on its hosts, or an empty string for the login user.</summary>
    internal static string GetBecomeUser(JsonElement step) =>
        step.GetItems("fields").FirstOrDefault(f => f.GetText("name") == "become").GetText("value");

    /// <summary>Returns whether the step runs on inventory hosts, where there is no sandbox.</summary>
    internal static bool RunsOnHosts(JsonElement step) => step.GetItems("hosts").Any();

    /// <summary>Returns whether a person performs the step instead of a command.</summary>
    internal static bool IsManualStep(JsonElement step) => step.GetItems("fields").Any(f => f.GetText("name") == "ask");

    /// <summary>Describes where the step runs: in a sandbox, on the worker's machine, or on hosts with their rollout strategy.</summary>
    private static string FormatLocation(JsonElement step)
    {
        var hosts = step.GetItems("hosts").Select(ApiJsonExtensions.ToDisplayString).ToList();
        // Approvals created by older releases do not include step details.
        if (hosts.Count == 0) return step.ValueKind != JsonValueKind.Object || IsManualStep(step) ? "" : step.GetText("connector") switch
        {
            "" or "command" => "in a sandbox on the worker",
            "host" => "on the worker's machine, read-only",
            _ => "",
        };
        return $"{FormatHostRollout(step, hosts)}, without a sandbox";
    }

    private static string FormatHostRollout(JsonElement step, List<string> hosts)
    {
        if (hosts.Count == 1) return $"on {hosts[0]}";
        var canary = step.GetInt64OrNull("rollout.canary") is > 0 and var canaryCount ? $", starting with {canaryCount}" : "";
        var stopClause = step.GetInt64OrNull("rollout.stop_after") is { } maxFailures && maxFailures < hosts.Count
            ? $", stopping after {maxFailures} failed host(s)"
            : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"on {hosts.Count} hosts, {step.GetInt64OrNull("rollout.at_once") ?? 1} at a time{canary}{stopClause}: {RangeListFormatter.FormatNames(hosts)}"
        );
    }

    private static string FormatRollbackUser(JsonElement step)
    {
        var (stepUser, rollbackUser) = (GetBecomeUser(step), step.GetText("rollback.become"));
        return stepUser == rollbackUser || step.GetCommandText("rollback.command").Length == 0
            ? ""
            : $" (as {(rollbackUser.Length > 0 ? rollbackUser : "the login user")})";
    }

    // Prints a labeled value in full. The lines of a multiline value, such as a script, are aligned.
    private static void PrintField(CliOutputPrinter printer, string name, string text)
    {
        if (text.Length == 0) return;
        foreach (var line in text.TrimEnd('\n').Split('\n'))
        {
            printer.PrintLine($"    {name,-8} {line.TrimEnd('\r')}");
            name = "";
        }
    }

    private static string FormatActionBudget(JsonElement budget)
    {
        if (budget.GetInt64OrNull("max") is not { } max || budget.GetInt64OrNull("per_seconds") is not { } seconds)
            return "";
        var used = budget.GetItems("used").Select(u => u.GetInt64OrNull("count") ?? 0).DefaultIfEmpty().Max();
        var suffix = budget.IsTrue("exhausted") ? ", so approval is required" : "";
        return string.Create(CultureInfo.InvariantCulture, $" ({used} of {max} actions used in the last {TimeSpan.FromSeconds(seconds):c}{suffix})");
    }
}
