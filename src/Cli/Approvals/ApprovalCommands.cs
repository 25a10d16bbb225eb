using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Implements <c>cavra approve</c>, <c>cavra reject</c> and <c>cavra approvals</c>.</summary>
internal static class ApprovalCommands
{
    internal static Command Approve(CliContext context) => Decide(context, "approve", "Approve a step that is waiting for approval", approved: true);

    internal static Command Reject(CliContext context) =>
        Decide(context, "reject", "Reject a step and pause its run", approved: false);

    internal static Command List(CliContext context)
    {
        var state = new Option<string>("--state")
        {
            Description = "Filter by state",
            DefaultValueFactory = _ => "open",
            HelpName = "open|decided|all",
        };
        state.AcceptOnlyFromAmong("open", "decided", "all");
        var command = new Command("approvals", "List pending approvals, earliest expiry first") { state };
        return command.Acting(context, "approver", async call =>
        {
            var page = await call.Api.GetAsync($"/api/v1/approvals?state={call.Value(state)}&limit=200", call.Stop);
            if (call.Printer.WroteJson(page)) return ExitCodes.Ok;
            var questions = call.Value(state) == "open" ? await OpenQuestions.FindAsync(call) : [];
            call.Printer.Table(
                page.Items("items"),
                questions.Count > 0 ? "no pending approvals" : "no pending approvals or questions",
                new Column("RUN", "session_id"),
                new Column("STEP", JsonRead.Steps),
                new Column("TICKET", "ticket_id"),
                new Column("RUNBOOK", "runbook_id"),
                new Column("BLAST RADIUS", "blast_radius"),
                new Column("ENV", "environment"),
                new Column("NEEDS", "quorum"),
                new Column("STATE", "state"),
                new Column("TIME LEFT", TimeLeft),
                new Column("YOU", item => item.IsTrue("eligible") ? "can approve" : item.Text("ineligible_reason")));
            foreach (var item in page.Items("items")) What(call.Printer, item, context.Time.GetUtcNow());
            foreach (var question in questions) call.Printer.Line(question);
            return ExitCodes.Ok;
        });
    }

    private static Command Decide(CliContext context, string verb, string description, bool approved)
    {
        var id = RunCommands.Id();
        var step = new Option<int?>("--step", "-s") { Description = "Step number (optional if only one approval is pending)", HelpName = "N" };
        var notes = new Option<string?>("--notes", "-n") { Description = "Comment to record with the decision", HelpName = "TEXT" };
        var role = new Option<string?>("--role") { Description = "Role or group to act as, if you have several", HelpName = "ROLE" };
        var approval = new Option<string?>("--approval-id")
        {
            Description = "Approve or reject only the approval request with this ID",
            HelpName = "ID",
        };
        var digest = new Option<string?>("--digest")
        {
            Description = "Approve or reject only if the step is unchanged and still matches this digest (hash)",
            HelpName = "SHA256",
        };
        var command = new Command(verb, description) { id, step, notes, role, approval, digest };
        return command.Acting(context, "approver", async call =>
        {
            var session = call.Value(id);
            var number = call.Value(step) ?? await OnlyOpenStepAsync(call, session);
            var answer = await call.Api.PostAsync(
                RunCommands.Path(session, "/approve"),
                json =>
                {
                    json.WriteNumber("step_number", number);
                    json.WriteBoolean("approved", approved);
                    Optional(json, "notes", call.Value(notes));
                    Optional(json, "approver_role", call.Value(role));
                    Optional(json, "approval_id", call.Value(approval));
                    Optional(json, "digest", call.Value(digest));
                },
                RunStart.NewKey(),
                call.Stop
            );
            return call.Printer.Answer(
                answer,
                $"run {session}: step {number} {(approved ? "approved" : "rejected")}; "
                    + $"now {StateNames.FormatRun(answer.Text("state"))}{Missing(answer, number)}");
        });
    }

    private static async Task<int> OnlyOpenStepAsync(ApiCall call, long session)
    {
        var run = await call.Api.GetAsync(RunCommands.Path(session), call.Stop);
        var open = run.Items("approvals").Where(IsOpen).Select(a => a.Items("step_numbers").First().GetInt32()).ToList();
        return open.Count switch
        {
            1 => open[0],
            0 => throw new CliFailureException($"run {session} has no pending approval (state: {StateNames.FormatRun(run.Text("state"))})."),
            _ => throw new CliFailureException(
                $"several approvals are pending. Select one with --step {string.Join(" or ", open)}.", ExitCodes.Usage),
        };
    }

    // A vote that does not reach the quorum leaves the approval pending, so show the vote count and the quorum.
    private static string Missing(JsonElement session, int step) =>
        session.Items("approvals").LastOrDefault(a => IsOpen(a) && a.Items("step_numbers").Any(n => n.GetInt32() == step))
            is { ValueKind: JsonValueKind.Object } open
            ? string.Create(CultureInfo.InvariantCulture, $"; votes so far: {open.Items("votes").Count()}, requires {open.Text("quorum")}")
            : "";

    private static bool IsOpen(JsonElement approval) => approval.Text("state") is "pending" or "notified";

    // Prints the request in full, never truncated, because this is what the approver agrees to.
    private static void What(Printer printer, JsonElement item, DateTimeOffset now)
    {
        printer.Line("");
        printer.Line($"run {item.Text("session_id")}, {item.Text("title")}, started by {item.Text("requested_by")}");
        if (item.Text("origin.reason") is { Length: > 0 } reason)
        {
            printer.Line(item.Text("origin.source") == "hook" ? $"  alert from {item.Text("origin.name")}:" : "  reason:");
            printer.Block(reason);
        }
        if (item.Text("origin.expected_outcome") is { Length: > 0 } outcome) printer.Line($"  expected outcome: {outcome}");
        if (item.Text("origin.security_effect") is { Length: > 0 } effect) printer.Line($"  security impact: {effect}");
        if (item.Text("requester_problem") is { Length: > 0 } problem) printer.Line($"  warning: {problem}");
        foreach (var rule in item.Items("rules")) printer.Line($"  approval required: {rule.Text("reason")} [{rule.Text("id")}]");
        // A step that is repeated for other hosts has one detail sheet that covers all of them. Approvals from older releases have no
        // sheets.
        var sheets = item.Items("steps").ToDictionary(s => s.Text("step_number"));
        foreach (var (step, command) in item.Items("step_numbers").Select(JsonRead.Shown).Zip(item.Items("commands")))
        {
            if (!sheets.TryGetValue(step, out var sheet) && sheets.Count > 0) continue;
            var account = StepSheet.Account(sheet);
            printer.Line($"  step {step} runs{(account.Length > 0 ? " as " + account : "")}:");
            printer.Block(command.Command(""));
            StepSheet.Print(printer, sheet);
        }
        Findings.Print(printer, item, now);
        // Include the approval ID so that the vote applies only to the request printed above. A later attempt has a different ID.
        printer.Line(
            $"  {ThisCommand.Name} approve {item.Text("session_id")} --step {item.Items("step_numbers").Select(JsonRead.Shown).FirstOrDefault()} --approval-id {item.Text("approval_id")}"
        );
    }

    private static string TimeLeft(JsonElement item)
    {
        if (item.Number("seconds_left") is not { } seconds) return "";
        var left = TimeSpan.FromSeconds(seconds);
        return left < TimeSpan.Zero ? "over" : left.ToString(left.TotalHours >= 1 ? @"h\:mm\:ss" : @"m\:ss", CultureInfo.InvariantCulture);
    }

    private static void Optional(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null) json.WriteString(name, value);
    }
}
