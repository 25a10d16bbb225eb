using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints an approval request from the list of approvals.</summary>
internal static partial class ApprovalRequestPrinter
{
    [GeneratedRegex("/run/cavra/files/[0-9a-f]{32}/", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex UploadFolderRegex { get; }

    /// <summary>Formats the effect and the commands as one line, for lists.</summary>
    internal static string FormatSummary(ApprovalItem approval)
    {
        var commands = approval.Commands;
        var count = approval.Covers.Exists ? approval.Covers.Count : commands.Count;
        if (approval is { RunbookId: Actors.Runbooks.AdHocCommand.RunbookId, Steps.Count: > 0 }) count = approval.Steps.Count;
        var introduction = count > 1 ? $"{count} commands, starting with " : "";
        var firstCommand = commands.Count > 0 ? FormatAsTyped(approval, commands[0]).ToCommandSummary() : "";
        if (approval.GrantScope.Runs.Exists) return $"[future runs] {introduction}{firstCommand}";
        var period = approval.GrantScope.Exists ? "[1h of reads] " : null;
        var restored = approval.RestoreWarning.Length > 0 ? "[restored: may have run] " : "";
        var rejected = approval.Recap.Objections.Count > 0 ? "[rejected before] " : "";
        var effect = approval.Recap.EffectLabel is { Length: > 0 } label ? $"[{label}] " : "";
        return rejected + restored + (period ?? effect) + introduction + firstCommand;
    }

    internal static string FormatSteps(ApprovalItem approval) => ApiTextFormatter.FormatStepRanges(approval.StepNumbers, approval.Covers);

    /// <summary>An ad hoc step is named after its command, which follows.</summary>
    private static string FormatSubject(ApprovalItem approval, long number, PreviewStep step)
    {
        if (step.Label.Length == 0) return $"step {number} ";
        if (approval.RunbookId != Actors.Runbooks.AdHocCommand.RunbookId) return $"“{step.Label}” ";
        if (step.IsGenerated()) return "the preview ";
        return number == approval.StepNumbers[0] ? "" : "then ";
    }

    private static void PrintGrantExtension(CliOutputPrinter printer, ApprovalItem approval)
    {
        var offer = approval switch
        {
            { GrantExtension.Exists: false } => null,
            { GrantExtension.Extends.Length: > 0 } => $"--extend-grant also approves {approval.GrantExtension.Summary}.",
            { GrantExtension.Ticket.Command.Length: > 0 } => "if this command only reads, --extend-grant --for 1h approves repeating it for one hour.",
            { GrantScope.Exists: true } => "--extend-grant --for 1h includes the requester's AI agents.",
            _ => $"--extend-grant --for 1h also approves one hour of {approval.GrantExtension.Summary}.",
        };
        if (offer is not null) printer.PrintWrapped(offer, "  ");
    }

    internal static void PrintGrantRequest(CliOutputPrinter printer, GrantScope scope)
    {
        if (scope.Runs is { Exists: true } runs)
            printer.PrintWrapped($"asks for {Grants.GrantedRuns.FormatPeriod((int)runs.Seconds)} of {scope.Summary}. This covers commands, not a diff.", "  ");
        else if (scope.Exists) printer.PrintWrapped($"also asks for one hour of {scope.Summary}. Known credential files still ask, but these reads can expose any other secret that the account can read, and `grep -l` can test guesses about any file. A vote grants it only with --for, or if you choose it when asked.", "  ");
    }

    /// <summary>Prints the request in full, never truncated, because this is what the approver agrees to.</summary>
    internal static async Task PrintAsync(ApiCommandContext call, ApprovalItem approval)
    {
        var printer = call.Printer;
        printer.PrintLine("");
        await call.LoadNamesAsync();
        var title = approval.Recap.Headline is { Length: > 0 } headline ? headline : approval.Title;
        printer.PrintLine($"run {approval.SessionId}, {title}, started by {printer.Names.Format(approval.RequestedBy)}");
        PrintUndoneCommands(printer, approval);
        foreach (var objection in RunRecordPrinter.FormatObjections(approval.Recap, printer.Names))
            printer.PrintWrapped($"objection: {objection}", "  ");
        if (approval.Recap.RetryReason is { Length: > 0 } retryReason) printer.PrintWrapped($"asked again: {retryReason}", "  ");
        if (approval.Origin.EmergencyLogin is { Length: > 0 } login) printer.PrintLine($"  warning: started with emergency login {login}");
        StepDetailsPrinter.PrintUndoWarnings(printer, approval.RunbookId, approval.Steps.SelectMany(step => step.Fields));
        if (approval.Origin.Reason is { Length: > 0 } reason)
        {
            printer.PrintLine(approval.Origin.Source == "hook" ? $"  alert from {approval.Origin.Name}:" : "  reason:");
            printer.PrintIndented(reason);
        }
        if (approval.Origin.ExpectedOutcome is { Length: > 0 } outcome) printer.PrintLine($"  expected outcome: {outcome}");
        if (approval.Origin.SecurityEffect is { Length: > 0 } effect) printer.PrintLine($"  security impact: {effect}");
        if (approval.RequesterProblem is { Length: > 0 } problem) printer.PrintLine($"  warning: {problem}");
        if (approval.RestoreWarning is { Length: > 0 } restored) printer.PrintWrapped($"warning: {restored}", "  ");
        foreach (var rule in approval.Rules.Where(rule => !IsObvious(rule, approval)))
            printer.PrintWrapped($"approval required: {FormatReason(rule, approval)} [{rule.Id}]", "  ");
        if (approval.RunbookId == Sessions.PlannedUndo.RunbookId && approval.Quorum != "1 of approver")
            printer.PrintLine("  An undo needs the same approvers as the changes that it reverses.");
        if (!IsTyped(approval) && approval.Steps.Count > 0 && approval.Steps.All(step => step.ReadOnly))
            printer.PrintLine("  This request changes nothing, but later steps of the runbook might.");
        if (approval.HostOrder is { Length: > 0 } order) printer.PrintWrapped(order, "  ");
        if (approval.FailureEffect is { Length: > 0 } failure) printer.PrintWrapped(failure, "  ");
        if (!approval.GrantScope.Runs.Exists) PrintGrantRequest(printer, approval.GrantScope);
        PrintGrantExtension(printer, approval);
        await PrintCommandsAsync(call, approval);
        await CommandDocumentPrinter.PrintAsync(call, approval);
        if (approval.ReadOnlySuggestion is { Length: > 0 } suggestion) printer.PrintLine($"  if this only reads, an admin can run: {suggestion}");
        var listSteps = MatchListPrinter.FindListSteps(approval.Steps.SelectMany(step => step.Fields));
        ApprovalFindingsPrinter.PrintFindings(printer, approval, call.Context.Time.GetUtcNow(), listSteps);
        if (approval.Steps.Any(step => step.Connector == "database"))
            await PrintRowsAsync(call, approval);
        if (approval.RunbookId == Actors.Runbooks.AdHocCommand.RunbookId && !Sessions.GeneratedTicket.IsGenerated(approval.TicketId))
            printer.PrintLine($"  the ticket's history: {CliExecutable.Name} investigate {Wire.ShellQuoting.Quote(approval.TicketId)}");
    }

    private static bool IsTyped(ApprovalItem approval) =>
        approval.RunbookId is Actors.Runbooks.AdHocCommand.RunbookId or Sessions.PlannedUndo.RunbookId;

    /// <summary>The headline of an undo has only the numbers of the runs. Its title also has their commands.</summary>
    private static void PrintUndoneCommands(CliOutputPrinter printer, ApprovalItem approval)
    {
        if (approval is { RunbookId: Sessions.PlannedUndo.RunbookId, Recap.Headline.Length: > 0 } && approval.Title.Split(": ", 2) is [_, var undone])
            printer.PrintWrapped($"undoes: {undone}", "  ");
    }

    /// <summary>Typed commands always share one approval, an undo always needs one, and each step's effect says whether it has an undo.</summary>
    private static bool IsObvious(RuleHit rule, ApprovalItem approval) => approval.RunbookId switch
    {
        _ when rule.Id == "approval.irreversible" => approval.Steps.Count > 0,
        Actors.Runbooks.AdHocCommand.RunbookId => rule.Id is "gate.once",
        Sessions.PlannedUndo.RunbookId => rule.Id is "gate.once" or "gate.critical",
        _ => false,
    };

    /// <summary>This gate names its step and then quotes a rule that repeats the quorum. A single step needs no name.</summary>
    private static string FormatReason(RuleHit rule, ApprovalItem approval) =>
        rule.Id == "gate.two-key" && approval.Steps.Count == 1 ? rule.Reason.Split(": ", 2)[^1] : rule.Reason;

    private static string FormatAsTyped(ApprovalItem approval, ApiValue command) =>
        Wire.ScriptInputFormatter.RemoveHeader(command.ToCommandText(), approval.RunbookId);

    private static string FormatCommand(ApprovalItem approval, ApiValue command, PreviewStep step)
    {
        var text = FormatAsTyped(approval, command);
        if (approval.RunbookId == Sessions.PlannedUndo.RunbookId && text.StartsWith("undo run ", StringComparison.Ordinal))
            return "";
        return step.Fields.Any(field => field.Name == "upload") ? UploadFolderRegex.Replace(text, "") : text;
    }

    private static async Task PrintCommandsAsync(ApiCommandContext call, ApprovalItem approval)
    {
        var printer = call.Printer;
        // A step that is repeated for other hosts has one detail sheet that covers all of them. A stored request can have no
        // sheets. A sheet has a subset of the fields of a previewed step.
        var sheets = approval.Steps.ToDictionary(s => s.StepNumber, s => new PreviewStep(s.Json));
        var shared = approval.RunbookId == Actors.Runbooks.AdHocCommand.RunbookId ? StepDetailsPrinter.PrintShared(printer, sheets.Values) : [];
        shared.AddRange(StepDetailsPrinter.ListUndoWarnings(approval.RunbookId, approval.Steps.SelectMany(step => step.Fields)));
        foreach (var (step, command) in approval.StepNumbers.Zip(approval.Commands))
        {
            var sheet = sheets.GetValueOrDefault(step, PreviewStep.Empty);
            if (!sheet.Exists && sheets.Count > 0) continue;
            var account = StepDetailsPrinter.GetBecomeUser(sheet.Fields);
            var omitted = shared.Append(("become", account));
            printer.PrintLine($"  {FormatSubject(approval, step, sheet)}runs{(account.Length > 0 ? " as " + account : "")}:");
            if (FormatCommand(approval, command, sheet) is { Length: > 0 } text) printer.PrintIndented(text.ToCommandBlock());
            StepDetailsPrinter.PrintStepDetails(printer, sheet, isUndo: approval.RunbookId == Sessions.PlannedUndo.RunbookId, omitted);
            PrintScripts(printer, approval.Steps.Where(other => other.StepNumber == step).SelectMany(other => other.Scripts));
            foreach (var listStep in MatchListPrinter.FindListSteps(sheet.Fields))
                await new MatchListPrinter(call, approval.SessionId, listStep).PrintSamplesAsync();
        }
    }

    private static void PrintScripts(CliOutputPrinter printer, IEnumerable<Client.Models.StoredScript> scripts)
    {
        foreach (var script in scripts)
        {
            printer.PrintLine($"  script {script.Path}:");
            if (script.Text.Length > 0) printer.PrintIndented(script.Text.TrimEnd('\n'));
            foreach (var warning in script.Warnings) printer.PrintWrapped($"warning: {warning}", "    ");
        }
    }

    private static async Task PrintRowsAsync(ApiCommandContext call, ApprovalItem approval)
    {
        // A change that cannot be saved has only counts.
        var isUnsaved = approval.Steps.All(step => step is { Rollback.Automatic: true, Effect.Reversal: "none" });
        var previews = approval.Findings.Split().Previews.FindAll(approval.MayHaveRows);
        if (isUnsaved || previews.Count == 0)
            return;
        var hasRows = false;
        foreach (var preview in previews)
        {
            var mayOnlyCount = approval.StepNumbers.Contains(preview.StepNumber);
            hasRows |= await new SqlResultPrinter(call).PrintExcerptAsync(approval.SessionId, preview.StepNumber, mayOnlyCount);
        }

        if (hasRows)
            call.Printer.PrintLine($"  to see all rows: {CliExecutable.Name} run result {approval.SessionId}");
    }
}
