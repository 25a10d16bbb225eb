using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using ApprovalAuthorityFormatter = Cavra.Actors.Approvals.ApprovalAuthorityFormatter;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Shows where a run acted, the changes that were approved, and whether they can still be undone.</summary>
internal static class RunRecordPrinter
{
    private const int MaxApprovals = 200;

    internal static string FormatTargets(SessionView run) => string.Join("; ", run.Targets.Select(targets =>
    {
        var kind = targets.Kind == "host" ? "" : targets.Kind + " ";
        var others = targets.Count - targets.Names.Count;
        return kind + string.Join(", ", targets.Names) + (others > 0 ? $" and {others} more" : "");
    }));

    internal static string FormatApprovers(SessionView run, PersonNames names)
    {
        var votes = run.Approvals.Where(approval => approval.State == "approved").SelectMany(approval => approval.Votes);
        var approvers = votes.Select(vote => names.Format(vote.By) + ApprovalAuthorityFormatter.FormatBasisSuffix(vote.Basis));
        return string.Join(", ", approvers.Distinct(StringComparer.Ordinal));
    }

    internal static IEnumerable<string> FormatObjections(RunRecap recap, PersonNames names) => recap.Objections
        .Select(entry => new Sessions.Objection(new(entry.SessionId), entry.By, entry.Notes, default).Describe(names.Format(entry.By)));

    internal static string FormatCause(RunCause cause, string approver) =>
        new Sessions.RunCause(cause.Heading) { By = approver, Detail = cause.Detail }.Describe();

    /// <summary>Returns an empty string unless the run has finished and left a change.</summary>
    internal static string FormatUndoStatus(SessionView run)
    {
        var undo = run.Recap.Undo;
        if (!undo.Exists)
            return "";
        var label = undo.Label.ToLowerInvariant();
        if (undo.Detail.Length > 0 || run.UndoableUntil is not { } expiry)
            return $"{label} {undo.Detail}";
        var command = $"{CliExecutable.Name} run undo {run.SessionId}";
        return string.Create(CultureInfo.InvariantCulture, $"{label} until {expiry.UtcDateTime:yyyy-MM-dd}: {command}");
    }

    /// <summary>Returns the previews that approvers accepted, oldest first.</summary>
    internal static async Task<List<ApprovalFindings>> LoadApprovedChangesAsync(ApiCommandContext call, SessionView run)
    {
        var hasPreviews = BriefResponseReader.IsExcerpt(run) || run.Steps.Any(step => step.PreviewId.Length > 0 || step.Inspection.Exists);
        if (!hasPreviews || !run.Approvals.Any(approval => approval.State == "approved"))
            return [];
        try
        {
            var page = await call.Client.Approvals.GetAsync(
                new() { State = "decided", SessionId = run.SessionId, Limit = MaxApprovals, View = BriefResponseReader.View },
                call.CancellationToken);
            return [.. page.Items.Where(approval => approval.State == "approved").Select(approval => approval.Findings).Reverse()];
        }
        catch (CliFailureException error) when (error.Code is not null)
        {
            call.Printer.PrintStatus($"cannot load the approved changes: {error.Message}");
            return [];
        }
    }

    internal static async Task PrintApprovedChangesAsync(ApiCommandContext call, SessionView run, List<ApprovalFindings> changes)
    {
        var printer = call.Printer;
        // A step that has asked again runs under its latest approval.
        var previews = changes.SelectMany(findings => findings.Split().Previews).GroupBy(step => step.StepNumber);
        foreach (var preview in previews.Select(same => same.Last()))
        {
            printer.PrintLine("--- approved changes" + FormatSubject(run, preview));
            printer.PrintIndented(preview.Output.ExpandTabs());
            if (preview.HasMore)
                printer.PrintLine($"    to see the rest: {CliExecutable.Name} run logs {run.SessionId} --step {preview.StepNumber}");
            if (!preview.IsEstimate && run.Steps.Any(step => step.StepNumber == preview.StepNumber && step.Connector == "database"))
                await PrintRowsAsync(call, run, preview);
        }

        if (changes.Exists(findings => findings.HasMorePreviews))
            printer.PrintLine($"--- more approved changes: {CliExecutable.Name} run logs {run.SessionId}");
    }

    /// <summary>Prints what the hosts have reported for the request that is waiting.</summary>
    internal static async Task PrintInspectionsAsync(ApiCommandContext call, SessionView run)
    {
        var inspected = run.Steps.Where(step => step.Inspection.StepNumber == step.StepNumber).Select(step => step.StepNumber).ToList();
        if (run.State != "waiting_for_approval" || inspected.Count == 0)
            return;
        var page = await call.Client.Approvals.GetAsync(new() { State = "open", SessionId = run.SessionId }, call.CancellationToken);
        var findings = page.Items.SelectMany(item => item.Findings.Split().Previews);
        foreach (var found in findings.Where(step => inspected.Contains(step.StepNumber)))
        {
            call.Printer.PrintLine("--- preview" + FormatSubject(run, found));
            call.Printer.PrintIndented(found.Output.ExpandTabs());
        }
    }

    private static async Task PrintRowsAsync(ApiCommandContext call, SessionView run, StepFinding preview)
    {
        try
        {
            await new SqlResultPrinter(call).PrintExcerptAsync(run.SessionId, preview.StepNumber);
        }
        catch (CliFailureException error) when (error.Code is not null)
        {
            call.Printer.PrintStatus($"cannot load the approved rows: {error.Message}");
        }
    }

    private static string FormatSubject(SessionView run, StepFinding preview)
    {
        if (preview.Label.Length > 0)
            return run.Steps.Count(step => !step.IsGenerated()) == 1 ? "" : $" of “{preview.Label}”";
        if (run.Steps.Any(step => step.StepNumber == preview.StepNumber && step.Inspection.StepNumber == step.StepNumber))
            return $" of step {preview.StepNumber}";
        var id = run.Steps.FirstOrDefault(step => step.StepNumber == preview.StepNumber)?.StepId;
        var numbers = run.Steps.Where(step => step.PreviewId == id).Select(step => step.StepNumber).ToList();
        return numbers switch
        {
            [] => "",
            [var only] => $" of step {only}",
            _ => $" of step {numbers[0]} and its other batches",
        };
    }
}
