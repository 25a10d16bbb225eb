using System.CommandLine;
using Cavra.Actors.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run show</c>, which prints a run's steps, approvals and recent output.</summary>
internal static class RunShowCommand
{
    private const int MaxOutputsShown = 50;

    // If a step has more hosts than this, the hosts without problems are counted instead of listed.
    private const int MaxHostsListed = 20;

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var atEvent = new Option<long?>("--at")
        {
            Description = "Show the run as it was at an earlier point, given as the ID of an event in the run's history",
            HelpName = "EVENT",
        };
        var exitStatus = RunWatchCommand.CreateExitStatusOption();
        var command = new Command("show", "Show a run's steps, approvals and recent output") { id, atEvent, exitStatus };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var session = await call.Api.GetAsync(
                RunCommands.GetSessionPath(call.GetValue(id), call.GetValue(atEvent) is { } seq ? $"?at={seq}" : ""), call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(session);
            else PrintSession(call.Printer, session);
            return call.GetValue(exitStatus) ? ExitCodes.FromSessionState(session.GetText("state")) : ExitCodes.Ok;
        });
    }

    internal static void PrintSession(CliOutputPrinter printer, JsonElement session)
    {
        PrintSummary(printer, session);
        PrintSteps(printer, session);
        foreach (var line in CredentialLeasesCommand.FormatLeaseGapWarnings(session)) printer.PrintLine(line);
        var hasManySteps = session.GetItems("steps").Skip(StepDetailsPrinter.MaxStepsShown).Any();
        foreach (var step in session.GetItems("steps")
            .Where(s => hasManySteps ? s.GetItems("hosts").Any(HostResultFormatter.HasFailed) : ShouldShowHostResults(s)))
            PrintHostResults(printer, step);
        foreach (var approval in session.GetItems("approvals")) PrintApproval(printer, session, approval);
        if (!RunAnswerCommand.PrintOpenQuestion(printer, session))
            foreach (var line in NextActionFormatter.FormatNextActions(session)) printer.PrintLine(line);
        PrintStepOutputs(printer, session);
    }

    private static void PrintSummary(CliOutputPrinter printer, JsonElement session) =>
        printer.PrintFields(
            ("run", session.GetText("session_id")),
            ("ticket", session.GetText("ticket_id")),
            ("runbook", $"{session.GetText("runbook_id")} version {session.GetText("runbook_version")}"),
            ("state", FormatStateWithReason(session, StateNameFormatter.FormatSessionState) + FormatStoppedBy(session)),
            ("waiting for", IsWaitingForPerson(session) ? "a person (the run does not occupy a worker slot while it waits)" : ""),
            ("profile", $"{session.GetText("environment_profile")}, approvals {session.GetText("validation_mode")}"),
            ("worker", session.GetText("worker_id")),
            ("by", session.GetText("requested_by")),
            ("groups", session.GetText("facts.groups")),
            ("size", FormatHostCountAndBlastRadius(session.GetByPath("facts"))),
            ("labels", FormatHostLabels(session.GetByPath("facts"))),
            ("break-glass", ApprovalAuthorityFormatter.FormatBypassNotice(session.GetText("break_glass")) is null
                ? session.GetText("break_glass")
                : ""),
            ("approval", ApprovalAuthorityFormatter.FormatBypassNotice(session.GetText("break_glass")) ?? ""),
            ("created", session.GetLocalTimeText("created_at")),
            ("ended", session.GetLocalTimeText("completed_at")),
            ("detail", session.GetText("detail")),
            ("stopping", FormatPendingStop(session)));

    private static void PrintSteps(CliOutputPrinter printer, JsonElement session)
    {
        StepDetailsPrinter.PrintStepTable(
            printer,
            session,
            new JsonTableColumn("STATE", step => FormatStateWithReason(step, StateNameFormatter.FormatStepState)),
            new JsonTableColumn("EXIT", "exit_code"),
            new JsonTableColumn("MS", "execution_ms"),
            new JsonTableColumn("BLAST RADIUS", "blast_radius"));
        foreach (var step in session.GetItems("steps").Where(s => s.GetText("detail").Length > 0 || s.GetItems("fields").Any()))
        {
            printer.PrintLine($"step {step.GetText("step_number")} {StateNameFormatter.FormatStepState(step.GetText("state"))}"
                + (step.GetText("detail") is { Length: > 0 } detail ? ": " + detail : ""));
            StepDetailsPrinter.PrintStepFields(printer, step);
        }

        foreach (var step in session.GetItems("steps").Where(s => s.GetText("rollback.state") == "failed"))
            printer.PrintLine(
                $"step {step.GetText("step_number")} was not rolled back: its rollback {FormatRollbackFailure(step.GetByPath("rollback"))}");
    }

    private static void PrintStepOutputs(CliOutputPrinter printer, JsonElement session)
    {
        if (session.GetByPath("outputs") is not { ValueKind: JsonValueKind.Object } outputs) return;
        var multiHostSteps = session.GetItems("steps").Where(s => s.GetItems("hosts").Skip(1).Any())
            .Select(s => s.GetText("step_number")).ToHashSet();
        var stepOutputs = outputs.EnumerateObject().ToList();
        if (stepOutputs.Count > MaxOutputsShown)
            printer.PrintLine($"--- showing output for the last {MaxOutputsShown} of {stepOutputs.Count} steps; for other steps: {CliExecutable.Name} run output "
                + $"{session.GetText("session_id")} --step N");
        foreach (var step in stepOutputs.TakeLast(MaxOutputsShown))
        {
            PrintOutputTail(printer, step.Name, step.Value, multiHostSteps.Contains(step.Name)
                ? $", all hosts interleaved; for one host: {CliExecutable.Name} run output {session.GetText("session_id")} --step {step.Name} --host "
                    + "NAME"
                : "");
        }
    }

    private static string FormatHostCountAndBlastRadius(JsonElement facts) => facts.GetText("host_count") is not { Length: > 0 } count
        ? ""
        : $"{count} hosts, blast radius {facts.GetText("blast_radius")}";

    private static string FormatHostLabels(JsonElement facts)
    {
        const int MaxGroups = 5;
        var labelGroups = facts.GetItems("hosts").Select(hostGroup => $"{string.Join(' ', hostGroup.GetByPath("labels").EnumerateObject()
            .Select(l => $"{l.Name}={ShellQuoting.Quote(l.Value.GetString()!)}"))} on {hostGroup.GetItems("names").Count()}").ToList();
        return string.Join("; ", labelGroups.Take(MaxGroups))
            + (labelGroups.Count > MaxGroups ? $"; and {labelGroups.Count - MaxGroups} more (use -o json to see all)" : "");
    }

    /// <summary>Returns a " by USER" suffix that names the user who paused or canceled the session, or an empty string.</summary>
    private static string FormatStoppedBy(JsonElement session) =>
        session.GetText("state") is "paused" or "cancelled" && session.GetText("stopped_by") is { Length: > 0 } user ? " by " + user : "";

    private static string FormatPendingStop(JsonElement session) => session.GetText("stopping.effect") is { Length: > 0 } effect
        ? effect + (session.GetText("stopped_by") is { Length: > 0 } user ? $"; requested by {user}" : "") + $": {session.GetText("stopping.reason")}"
        : "";

    /// <summary>Returns whether the session is paused or waiting for approval, and so cannot continue without a person.</summary>
    internal static bool IsWaitingForPerson(JsonElement session) => session.GetText("state") is "waiting_for_approval" or "paused";

    /// <summary>Formats the state of a session or step, followed by the reason if there is one.</summary>
    private static string FormatStateWithReason(JsonElement element, Func<string, string> format) =>
        format(element.GetText("state")) + (element.GetText("reason") is { Length: > 0 } reason ? $" ({reason})" : "");

    private static string FormatRollbackFailure(JsonElement rollback) => rollback.GetText("outcome") == "unknown"
        ? "was interrupted and may have run only partially"
        : rollback.GetText("exit_code") is { Length: > 0 } code ? $"failed with exit code {code}" : "failed";

    /// <summary>
    /// Returns whether to print per-host results. For a single host, the step's row is enough unless the host reported a problem.
    /// </summary>
    private static bool ShouldShowHostResults(JsonElement step) =>
        step.GetItems("hosts").Take(2).Count() > 1 || step.GetItems("hosts").Any(h => h.GetText("detail").Length > 0);

    private static void PrintHostResults(CliOutputPrinter printer, JsonElement step)
    {
        var hasManyHosts = step.GetItems("hosts").Skip(MaxHostsListed).Any();
        var hosts = step.GetItems("hosts")
            .ToLookup(h => !hasManyHosts || HostResultFormatter.HasFailed(h) || h.GetText("state") == "running" || h.GetText("detail").Length > 0);
        var omittedCounts = hosts[false].CountBy(h => h.GetText("state"))
            .Select(s => $"{s.Value} {StateNameFormatter.FormatStepState(s.Key)}").ToList();
        printer.PrintLine($"--- step {step.GetText("step_number")} by host{(omittedCounts.Count == 0 ? "" : $": {string.Join(", ", omittedCounts)}; use -o json to list them")}");
        if (!hosts[true].Any()) return;
        printer.PrintTable(
            hosts[true],
            "no hosts",
            new JsonTableColumn("HOST", "host"),
            new JsonTableColumn(
                "STATE", h => HostResultFormatter.FormatState(h) + (h.GetText("reason") is { Length: > 0 } reason ? $" ({reason})" : "")),
            new JsonTableColumn("EXIT", "exit_code"),
            new JsonTableColumn("MS", "execution_ms"),
            new JsonTableColumn("DETAIL", "detail"));
    }

    private static void PrintApproval(CliOutputPrinter printer, JsonElement session, JsonElement approval)
    {
        var steps = approval.FormatStepRanges();
        var votes = string.Join("; ", approval.GetItems("votes").Select(v => FormatVote(approval.GetText("quorum"), v)));
        printer.PrintLine(
            $"approval {approval.GetText("approval_id")} of step {steps}: {approval.GetText("state")}, "
                + $"requires {approval.GetText("quorum")}{(votes.Length > 0 ? "; " + votes : "")}"
        );
        if (approval.GetText("state") is "pending" or "notified")
            printer.PrintLine(
                $"  approve it with: {CliExecutable.Name} approve {session.GetText("session_id")} --step {steps.Split(',', ' ')[0]}   (expires "
                    + $"{approval.GetLocalTimeText("expires_at")})"
            );
    }

    private static string FormatVote(string quorum, JsonElement vote)
    {
        var authority = ApprovalAuthorityFormatter.FormatVoterSuffix(
            quorum, vote.GetText("break_glass"), vote.GetItems("held").Select(ApiJsonExtensions.ToDisplayString));
        var notes = vote.GetText("notes");
        return $"{vote.GetText("by")} {(vote.IsTrue("approved") ? "approved" : "rejected")}{authority}{(notes.Length > 0 ? ": " + notes : "")}";
    }

    private static void PrintOutputTail(CliOutputPrinter printer, string step, JsonElement output, string headingSuffix)
    {
        foreach (var (name, field) in new[] { ("stdout", "stdout_tail"), ("stderr", "stderr_tail") })
        {
            var text = output.GetText(field).TrimEnd('\n');
            if (text.Length == 0) continue;
            printer.PrintLine(
                $"--- step {step} {name}, last lines{(output.IsTrue("truncated") ? " (truncated at the size limit)" : "")}{headingSuffix}");
            foreach (var line in text.Split('\n')) printer.PrintLine(line.TrimEnd('\r'));
        }
    }
}
