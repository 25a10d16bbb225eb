using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints the output of the steps that ran before an approval, for <c>cavra approvals</c>.</summary>
internal static class Findings
{
    internal static void Print(Printer printer, JsonElement item, DateTimeOffset now)
    {
        if (item.At("findings") is not { ValueKind: JsonValueKind.Object } findings) return;
        var steps = findings.Items("steps").ToList();
        foreach (var preview in steps.Where(IsPreview).Reverse())
        {
            printer.Line($"  {preview.Text("name")}{(preview.IsTrue("has_more") ? " (truncated)" : "")}, covered by your approval:");
            PrintOutput(printer, preview);
        }

        if (findings.IsTrue("has_more_previews"))
            printer.Line("  Your approval also covers changes that are not shown here. To see them all, use cavra run output.");
        if (!steps.TrueForAll(IsPreview)) printer.Line("  output of earlier steps (not covered by your approval):");
        foreach (var step in steps.Where(s => !IsPreview(s)))
        {
            var code = step.Number("exit_code") is { } exit ? $", exit code {exit}" : "";
            var more = step.IsTrue("has_more") ? ", last lines of output" : "";
            printer.Line($"  step {step.Text("step_number")}, {step.Text("name")}: "
                + $"{StateNames.FormatStep(step.Text("state"))}{code}, {Ago(step, now)}{more}");
            PrintOutput(printer, step);
        }
    }

    private static bool IsPreview(JsonElement step) => step.IsTrue("is_preview");

    private static void PrintOutput(Printer printer, JsonElement step)
    {
        foreach (var line in step.Text("output").Split('\n').Where(l => l.Length > 0)) printer.Line("    | " + line.TrimEnd('\r'));
    }

    private static string Ago(JsonElement step, DateTimeOffset now)
    {
        if (!step.TryGetProperty("ended_at", out var at) || !at.TryGetDateTimeOffset(out var ended)) return "";
        var passed = now - ended;
        return passed.TotalMinutes < 1 ? $"{Math.Max(0, (int)passed.TotalSeconds)} s ago"
            : passed.TotalHours < 1 ? $"{(int)passed.TotalMinutes} min ago"
            : passed.TotalDays < 1 ? $"{(int)passed.TotalHours} h ago"
            : $"{(int)passed.TotalDays} d ago";
    }
}
