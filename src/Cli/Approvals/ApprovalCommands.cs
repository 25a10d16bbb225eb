using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Implements <c>cavra approve</c>, <c>cavra reject</c> and <c>cavra approvals</c>.</summary>
internal static class ApprovalCommands
{
    internal static Command CreateApproveCommand(CliContext context) =>
        CreateDecisionCommand(context, "approve", "Approve a step that is waiting for approval", approved: true);

    internal static Command CreateRejectCommand(CliContext context) =>
        CreateDecisionCommand(context, "reject", "Reject a step and pause its run", approved: false);

    internal static Command CreateListCommand(CliContext context)
    {
        var state = new Option<string>("--state")
        {
            Description = "Approval requests to list: open (still pending), decided or all",
            DefaultValueFactory = _ => "open",
            HelpName = "open|decided|all",
        };
        state.AcceptOnlyFromAmong("open", "decided", "all");
        var command = new Command("approvals", "List pending approvals\nThe requests that expire soonest are listed first.") { state };
        return command.WithApiHandler(context, "approver", async call =>
        {
            var page = await call.Api.GetAsync($"/api/v1/approvals?state={call.GetValue(state)}&limit=200", call.CancellationToken);
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            var questions = call.GetValue(state) == "open" ? await PendingQuestionFinder.DescribePendingQuestionsAsync(call) : [];
            call.Printer.PrintTable(
                page.GetItems("items"),
                questions.Count > 0 ? "no pending approvals" : "no pending approvals or questions",
                new JsonTableColumn("RUN", "session_id"),
                new JsonTableColumn("STEP", ApiJsonExtensions.FormatStepRanges),
                new JsonTableColumn("TICKET", "ticket_id"),
                new JsonTableColumn("RUNBOOK", "runbook_id"),
                new JsonTableColumn("BLAST RADIUS", "blast_radius"),
                new JsonTableColumn("ENV", "environment"),
                new JsonTableColumn("NEEDS", "quorum"),
                new JsonTableColumn("STATE", "state"),
                new JsonTableColumn("TIME LEFT", FormatTimeLeft),
                new JsonTableColumn("YOU", item => item.IsTrue("eligible") ? "can approve" : item.GetText("ineligible_reason")));
            foreach (var item in page.GetItems("items")) PrintApprovalRequest(call.Printer, item, context.Time.GetUtcNow());
            foreach (var question in questions) call.Printer.PrintLine(question);
            return ExitCodes.Ok;
        });
    }

    private static Command CreateDecisionCommand(CliContext context, string verb, string description, bool approved)
    {
        var id = RunCommands.CreateIdArgument();
        var step = new Option<int?>("--step", "-s") { Description = "Step number (optional if only one approval is pending)", HelpName = "N" };
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment to record with the decision", HelpName = "TEXT" };
        var role = new Option<string?>("--role")
        {
            Description = "Role or approver group to act as, if you belong to more than one",
            HelpName = "ROLE",
        };
        var approval = new Option<string?>("--approval-id")
        {
            Description = "Apply your decision only to the approval request with this ID",
            HelpName = "ID",
        };
        var digest = new Option<string?>("--digest")
        {
            Description = "SHA-256 digest of the step that you reviewed. Your decision applies only if the step has not changed since then.",
            HelpName = "SHA256",
        };
        var command = new Command(verb, description) { id, step, notes, role, approval, digest };
        return command.WithApiHandler(context, "approver", async call =>
        {
            var session = call.GetValue(id);
            var stepNumber = call.GetValue(step) ?? await GetSinglePendingStepAsync(call, session);
            var response = await call.Api.PostAsync(
                RunCommands.GetSessionPath(session, "/approve"),
                json =>
                {
                    json.WriteNumber("step_number", stepNumber);
                    json.WriteBoolean("approved", approved);
                    WriteOptionalString(json, "notes", call.GetValue(notes));
                    WriteOptionalString(json, "approver_role", call.GetValue(role));
                    WriteOptionalString(json, "approval_id", call.GetValue(approval));
                    WriteOptionalString(json, "digest", call.GetValue(digest));
                },
                RunStartCommand.CreateIdempotencyKey(),
                call.CancellationToken
            );
            return call.Printer.PrintResponse(
                response,
                $"run {session}: step {stepNumber} {(approved ? "approved" : "rejected")}; "
                    + $"now {StateNameFormatter.FormatSessionState(response.GetText("state"))}{FormatQuorumProgress(response, stepNumber)}");
        });
    }

    private static async Task<int> GetSinglePendingStepAsync(ApiCommandContext call, long session)
    {
        var run = await call.Api.GetAsync(RunCommands.GetSessionPath(session), call.CancellationToken);
        var pendingSteps = run.GetItems("approvals").Where(IsPending).Select(a => a.GetItems("step_numbers").First().GetInt32()).ToList();
        return pendingSteps.Count switch
        {
            1 => pendingSteps[0],
            0 => throw new CliFailureException(
                $"run {session} has no pending approval (state: {StateNameFormatter.FormatSessionState(run.GetText("state"))})."),
            _ => throw new CliFailureException(
                $"several approvals are pending. Select one with --step {string.Join(" or ", pendingSteps)}.", ExitCodes.Usage),
        };
    }

    // A vote that does not reach the quorum leaves the approval pending, so show the vote count and the quorum.
    private static string FormatQuorumProgress(JsonElement session, int step) =>
        session.GetItems("approvals").LastOrDefault(a => IsPending(a) && a.GetItems("step_numbers").Any(n => n.GetInt32() == step))
            is { ValueKind: JsonValueKind.Object } approval
            ? string.Create(
                CultureInfo.InvariantCulture, $"; votes so far: {approval.GetItems("votes").Count()}, requires {approval.GetText("quorum")}")
            : "";

    private static bool IsPending(JsonElement approval) => approval.GetText("state") is "pending" or "notified";

    // Prints the request in full, never truncated, because this is what the approver agrees to.
    private static void PrintApprovalRequest(CliOutputPrinter printer, JsonElement approval, DateTimeOffset now)
    {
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
        foreach (var rule in approval.GetItems("rules")) printer.PrintLine($"  approval required: {rule.GetText("reason")} [{rule.GetText("id")}]");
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
        ApprovalFindingsPrinter.PrintFindings(printer, approval, now);
        // Include the approval ID so that the vote applies only to the request printed above. A later attempt has a different ID.
        printer.PrintLine(
            $"  {CliExecutable.Name} approve {approval.GetText("session_id")} --step {approval.GetItems("step_numbers").Select(ApiJsonExtensions.ToDisplayString).FirstOrDefault()} --approval-id {approval.GetText("approval_id")}"
        );
    }

    private static string FormatTimeLeft(JsonElement approval)
    {
        if (approval.GetInt64OrNull("seconds_left") is not { } seconds)
            return "";
        var remaining = TimeSpan.FromSeconds(seconds);
        return remaining < TimeSpan.Zero
            ? "over"
            : remaining.ToString(remaining.TotalHours >= 1 ? @"h\:mm\:ss" : @"m\:ss", CultureInfo.InvariantCulture);
    }

    private static void WriteOptionalString(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null) json.WriteString(name, value);
    }
}
