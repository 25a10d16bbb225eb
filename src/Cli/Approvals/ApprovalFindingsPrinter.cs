using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints the output of the steps that ran before an approval, for <c>cavra approvals</c>.</summary>
internal static class ApprovalFindingsPrinter
{
    /// <param name="listSteps">The previews whose lists have been printed instead.</param>
    internal static void PrintFindings(CliOutputPrinter printer, ApprovalItem approval, DateTimeOffset now, List<long> listSteps)
    {
        var (previews, others) = approval.Findings.Split();
        var warnings = new HashSet<string>(StringComparer.Ordinal);
        foreach (var preview in previews.Where(s => !listSteps.Contains(s.StepNumber)))
        {
            // Within one preview, a warning is repeated for different hosts.
            var lines = ListLines(preview).ToLookup(warnings.Contains);
            warnings.UnionWith(lines[false].Where(line => line.IsWarning()));
            var coverage = approval.IsEstimate(preview) ? "" : ", covered by the approval";
            var repeated = lines[true].Any() ? ", with the same warning" : "";
            printer.PrintLine($"  {FormatHeading(approval, preview)}{(preview.HasMore ? " (truncated)" : "")}{coverage}{repeated}:");
            PrintLines(printer, lines[false]);
        }

        PrintServices(printer, approval);
        PrintUnpreviewed(printer, approval);
        if (approval.Findings.HasMorePreviews)
            printer.PrintLine("  The approval also covers changes that are not shown here. To see them all, use cavra run output.");
        foreach (var check in others.Where(s => s.ServesStep is not null))
        {
            printer.PrintLine($"  {check.Label}: {ListLines(check).FirstOrDefault()}");
            foreach (var line in ListLines(check).Skip(1))
                printer.PrintWrapped(line, "    ");
        }

        var earlier = others.FindAll(s => s.ServesStep is null);
        if (earlier.Count > 0) printer.PrintLine("  output of earlier steps (not covered by the approval):");
        foreach (var step in earlier)
        {
            var exitCodeText = step.ExitCode is { } exitCode ? $", exit code {exitCode}" : "";
            var truncationNote = step.HasMore ? ", last lines of output" : "";
            var subject = step.Label.Length > 0 ? step.Label : $"step {step.StepNumber}, {step.Name}";
            printer.PrintLine(
                $"  {subject}: {StateNameFormatter.FormatStepState(step.State)}{exitCodeText}, {FormatTimeSinceEnd(step, now)}{truncationNote}");
            PrintLines(printer, ListLines(step));
        }
    }

    /// <summary>A step that only controls services has no preview to list them.</summary>
    private static void PrintServices(CliOutputPrinter printer, ApprovalItem approval)
    {
        var previewed = approval.Findings.Split().Previews.Select(preview => preview.ServesStep).ToHashSet();
        var services = approval.Recap.Services.Where(service => !previewed.Contains(service.StepNumber)).ToList();
        if (services.Count == 0)
            return;
        printer.PrintLine(previewed.Count == 0 ? "  What would change:" : "  What else would change:");
        PrintLines(printer, services.Select(service => $"{service.Action} service {service.Service}").Distinct(StringComparer.Ordinal));
    }

    /// <summary>Approvers expect a preview of each change that a runbook makes on hosts.</summary>
    private static void PrintUnpreviewed(CliOutputPrinter printer, ApprovalItem approval)
    {
        if (approval.RunbookId is Actors.Runbooks.AdHocCommand.RunbookId or Sessions.PlannedUndo.RunbookId || approval.GrantScope.Runs.Exists)
            return;
        var described = approval.Recap.Services.Select(service => service.StepNumber).ToHashSet();
        var names = approval.Steps.Where(step => step is { Hosts.Count: > 0, Effect: { Action: "change", Preview: "none" } })
            .Where(step => !step.Inspection.IsEstimate && !described.Contains(step.StepNumber))
            .Select(step => step.Label.Length > 0 ? step.Label : step.Name)
            .ToList();
        if (names.Count > 0)
            printer.PrintWrapped($"Not previewed: {string.Join(", ", names)}", "  ");
    }

    private static string FormatHeading(ApprovalItem approval, StepFinding preview)
    {
        if (preview.Label.Length == 0) return preview.Name;
        return approval.Steps.Count == 1 ? "What would change" : $"What would change: {preview.Label}";
    }

    private static IEnumerable<string> ListLines(StepFinding step) => step.Output.ExpandTabs().Split('\n').Where(line => line.Length > 0);

    private static void PrintLines(CliOutputPrinter printer, IEnumerable<string> lines)
    {
        foreach (var line in lines) printer.PrintLine("    | " + line.TrimEnd('\r'));
    }

    private static string FormatTimeSinceEnd(StepFinding step, DateTimeOffset now)
    {
        if (step.EndedAt is not { } endedAt) return "";
        var elapsed = now - endedAt;
        return elapsed.TotalMinutes < 1 ? $"{Math.Max(0, (int)elapsed.TotalSeconds)} s ago"
            : elapsed.TotalHours < 1 ? $"{(int)elapsed.TotalMinutes} min ago"
            : elapsed.TotalDays < 1 ? $"{(int)elapsed.TotalHours} h ago"
            : $"{(int)elapsed.TotalDays} d ago";
    }
}
