using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints the output of the steps that ran before an approval, for <c>cavra approvals</c>.</summary>
internal static class ApprovalFindingsPrinter
{
    internal static void PrintFindings(CliOutputPrinter printer, JsonElement approval, DateTimeOffset now)
    {
        if (approval.GetByPath("findings") is not { ValueKind: JsonValueKind.Object } findings)
            return;
        var steps = findings.GetItems("steps").ToList();
        foreach (var preview in steps.Where(IsPreview).Reverse())
        {
            printer.PrintLine($"  {preview.GetText("name")}{(preview.IsTrue("has_more") ? " (truncated)" : "")}, covered by your approval:");
            PrintOutput(printer, preview);
        }

        if (findings.IsTrue("has_more_previews"))
            printer.PrintLine("  Your approval also covers changes that are not shown here. To see them all, use cavra run output.");
        if (!steps.TrueForAll(IsPreview)) printer.PrintLine("  output of earlier steps (not covered by your approval):");
        foreach (var step in steps.Where(s => !IsPreview(s)))
        {
            var exitCodeText = step.GetInt64OrNull("exit_code") is { } exitCode ? $", exit code {exitCode}" : "";
            var truncationNote = step.IsTrue("has_more") ? ", last lines of output" : "";
            printer.PrintLine($"  step {step.GetText("step_number")}, {step.GetText("name")}: "
                + $"{StateNameFormatter.FormatStepState(step.GetText("state"))}{exitCodeText}, {FormatTimeSinceEnd(step, now)}{truncationNote}");
            PrintOutput(printer, step);
        }
    }

    private static bool IsPreview(JsonElement step) => step.IsTrue("is_preview");

    private static void PrintOutput(CliOutputPrinter printer, JsonElement step)
    {
        foreach (var line in step.GetText("output").Split('\n').Where(l => l.Length > 0)) printer.PrintLine("    | " + line.TrimEnd('\r'));
    }

    private static string FormatTimeSinceEnd(JsonElement step, DateTimeOffset now)
    {
        if (!step.TryGetProperty("ended_at", out var property) || !property.TryGetDateTimeOffset(out var endedAt))
            return "";
        var elapsed = now - endedAt;
        return elapsed.TotalMinutes < 1 ? $"{Math.Max(0, (int)elapsed.TotalSeconds)} s ago"
            : elapsed.TotalHours < 1 ? $"{(int)elapsed.TotalMinutes} min ago"
            : elapsed.TotalDays < 1 ? $"{(int)elapsed.TotalHours} h ago"
            : $"{(int)elapsed.TotalDays} d ago";
    }
}
