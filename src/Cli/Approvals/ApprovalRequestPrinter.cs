using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Prints an approval request from the list of approvals.</summary>
internal static class ApprovalRequestPrinter
{
    /// <summary>Formats the commands as one line, for lists.</summary>
    internal static string FormatSummary(JsonElement approval)
    {
        var commands = approval.GetItems("commands").ToList();
        var count = approval.GetInt64OrNull("covers.count") ?? commands.Count;
        return (count > 1 ? $"{count} commands, starting with " : "") + commands.FirstOrDefault().GetCommandSummary("");
    }

    /// <summary>Prints the request in full, never truncated, because this is what the approver agrees to.</summary>
    internal static void Print(ApiCommandContext call, JsonElement approval)
    {
        var printer = call.Printer;
        printer.PrintLine("");
        printer.PrintLine($"run {approval.GetText("session_id")}, {approval.GetText("title")}, started by {approval.GetText("requested_by")}");
        if (approval.GetText("origin.reason") is { Length: > 0 } reason)
        {
            printer.PrintLine(approval.GetText("origin.source") == "hook" ? $"  alert from {approval.GetText("origin.name")}:" : "  reason:");
            printer.PrintIndented(reason);
        }
        if (approval.GetText("origin.expected_outcome") is { Length: > 0 } outcome) printer.PrintLine($"  expected outcome: {outcome}");
        if (approval.GetText("origin.security_effect") is { Length: > 0 } effect) printer.PrintLine($"  security impact: {effect}");
        if (approval.GetText("requester_problem") is { Length: > 0 } problem) printer.PrintLine($"  warning: {problem}");
        foreach (var rule in approval.GetItems("rules"))
            printer.PrintWrapped($"approval required: {rule.GetText("reason")} [{rule.GetText("id")}]", "  ");
        // A step that is repeated for other hosts has one detail sheet that covers all of them. Approvals from older releases have no
        // sheets.
        var sheets = approval.GetItems("steps").ToDictionary(s => s.GetText("step_number"));
        foreach (var (step, command) in approval.GetItems("step_numbers").Select(ApiJsonExtensions.ToDisplayString)
            .Zip(approval.GetItems("commands")))
        {
            if (!sheets.TryGetValue(step, out var sheet) && sheets.Count > 0)
                continue;
            var account = StepDetailsPrinter.GetBecomeUser(sheet);
            printer.PrintLine($"  step {step} runs{(account.Length > 0 ? " as " + account : "")}:");
            printer.PrintIndented(command.GetCommandText(""));
            StepDetailsPrinter.PrintStepDetails(printer, sheet);
        }
        ApprovalFindingsPrinter.PrintFindings(printer, approval, call.Context.Time.GetUtcNow());
    }
}
