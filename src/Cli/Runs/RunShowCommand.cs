using System.CommandLine;
using Cavra.Actors.Approvals;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run show</c>, which prints a run's steps, approvals and recent output.</summary>
internal static class RunShowCommand
{
    private const int MaxOutputsShown = 50;
    private const int MaxOutputLines = 10;

    // If a step has more hosts than this, the hosts without problems are counted instead of listed.
    private const int MaxHostsListed = 20;

    /// <summary>The table columns that show a step's result.</summary>
    internal static readonly JsonTableColumn[] ResultColumns =
    [
        new("STATE", StateNameFormatter.FormatStepStateWithReason), new("EXIT", "exit_code"), new("TIME", FormatDuration),
    ];

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var atEvent = new Option<long?>("--at")
        {
            Description = "ID of an event in the run's history. The run is shown as it was at the time of that event.",
            HelpName = "EVENT",
        };
        var exitStatus = RunWatchCommand.CreateExitStatusOption();
        var verbose = RunCommands.CreateVerboseOption("Also show the data that policy decisions were based on, and each step's settings and recent output");
        var command = new Command("show", "Show a run's steps, approvals and recent output") { id, atEvent, exitStatus, verbose };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var path = RunCommands.GetSessionPath(call.GetValue(id), call.GetValue(atEvent) is { } seq ? $"?at={seq}" : "");
            var session = await (call.Printer.IsJson || call.GetValue(verbose)
                ? call.Api.GetAsync(path, call.CancellationToken)
                : BriefResponseReader.GetAsync(call, path));
            if (call.Printer.IsJson) call.Printer.PrintJson(session);
            else PrintSession(call, session, call.GetValue(verbose));
            return call.GetValue(exitStatus) ? ExitCodes.FromSessionState(session.GetText("state")) : ExitCodes.Ok;
        });
    }

    internal static void PrintSession(ApiCommandContext call, JsonElement session, bool verbose = false)
    {
        var printer = call.Printer;
        PrintSummary(printer, session, ConsoleLinks.GetRunUrl(call, session), verbose);
        printer.PrintLine("");
        PrintSteps(printer, session, verbose);
        foreach (var line in CredentialLeasesCommand.FormatLeaseGapWarnings(session)) printer.PrintLine(line);
        if (BriefResponseReader.IsExcerpt(session)) RunTotalsPrinter.PrintTotals(printer, session);
        else PrintAllHostResults(printer, session);
        // Leave out approvals that the policy granted or that ended without a vote.
        var approvals = session.GetItems("approvals").Where(a => verbose || ApprovalCommands.IsPending(a) || a.GetItems("votes").Any()).ToList();
        if (approvals.Count > 0) printer.PrintLine("");
        foreach (var approval in approvals) PrintApproval(printer, session, approval);
        if (session.GetText("state") == "paused") printer.PrintLine("");
        if (!RunAnswerCommand.PrintOpenQuestion(printer, session))
            foreach (var line in NextActionFormatter.FormatNextActions(session)) printer.PrintLine(line);
        PrintStepOutputs(printer, session, verbose);
    }

    private static void PrintAllHostResults(CliOutputPrinter printer, JsonElement session)
    {
        var hasManySteps = session.GetItems("steps").Skip(StepDetailsPrinter.MaxStepsShown).Any();
        foreach (var step in session.GetItems("steps")
            .Where(s => hasManySteps ? s.GetItems("hosts").Any(HostResultFormatter.HasFailed) : ShouldShowHostResults(s)))
            PrintHostResults(printer, step);
    }

    private static void PrintSummary(CliOutputPrinter printer, JsonElement session, string url, bool verbose) =>
        printer.PrintWrappedFields(
            ("run", session.GetText("session_id")),
            ("ticket", session.GetText("ticket_id")),
            ("runbook", $"{session.GetText("runbook_id")} version {session.GetText("runbook_version")}"),
            ("state", FormatSessionState(session)),
            ("waiting for", verbose && IsWaitingForPerson(session) ? "a person (the run does not occupy a worker slot while it waits)" : ""),
            ("env", $"{(verbose ? session.GetText("environment_profile") : EnvironmentProfileSelector.FormatEnvironment(session))}, "
                + $"approval mode {ApprovalModeReader.GetMode(session)}"),
            ("worker", verbose ? session.GetText("worker_id") : ""),
            ("by", session.GetText("requested_by")),
            ("groups", verbose ? session.GetText("facts.groups") : ""),
            ("size", verbose ? FormatHostCountAndBlastRadius(session.GetByPath("facts")) : ""),
            ("labels", verbose ? FormatHostLabels(session.GetByPath("facts")) : ""),
            ("break-glass", ApprovalAuthorityFormatter.FormatBypassNotice(session.GetText("break_glass")) is null
                ? session.GetText("break_glass")
                : ""),
            ("approval", ApprovalAuthorityFormatter.FormatBypassNotice(session.GetText("break_glass")) ?? ""),
            ("created", printer.FormatTime(session, "created_at")),
            ("ended", printer.FormatTime(session, "completed_at")),
            ("detail", session.GetText("detail")),
            ("stopping", FormatPendingStop(session)),
            ("console", url));

    private static string FormatSessionState(JsonElement session) => RunAnswerCommand.FindStepAwaitingAnswer(session) is null
        ? StateNameFormatter.FormatRunStateWithReason(session) + FormatStoppedBy(session)
        : StateNameFormatter.NeedsAnswer;

    private static string FormatDuration(JsonElement result) =>
        result.GetInt64OrNull("execution_ms") is { } milliseconds ? ElapsedTimeFormatter.FormatMilliseconds(milliseconds) : "";

    private static void PrintSteps(CliOutputPrinter printer, JsonElement session, bool verbose)
    {
        StepDetailsPrinter.PrintStepTable(printer, session, [.. ResultColumns, new("BLAST RADIUS", "blast_radius") { IsOptional = true }]);
        foreach (var step in session.GetItems("steps").Where(s => s.GetText("detail").Length > 0 || (verbose && s.GetItems("fields").Any())))
        {
            printer.PrintWrapped($"step {step.GetText("step_number")} {StateNameFormatter.FormatStepState(step.GetText("state"))}"
                + (step.GetText("detail") is { Length: > 0 } detail ? ": " + detail : ""));
            if (verbose) StepDetailsPrinter.PrintStepFields(printer, step);
        }

        foreach (var step in session.GetItems("steps").Where(s => s.GetText("rollback.state") == "failed"))
            printer.PrintLine(
                $"step {step.GetText("step_number")} was not rolled back: its rollback {FormatRollbackFailure(step.GetByPath("rollback"))}");
    }

    /// <summary>Prints the last lines of the latest step and of the failed steps, or of all steps if <paramref name="verbose"/> is true.</summary>
    private static void PrintStepOutputs(CliOutputPrinter printer, JsonElement session, bool verbose)
    {
        if (session.GetByPath("outputs") is not { ValueKind: JsonValueKind.Object } outputs) return;
        var steps = session.GetItems("steps").ToDictionary(s => s.GetText("step_number"));
        var all = outputs.EnumerateObject().Where(o => o.Value.GetText("stdout_tail").Length + o.Value.GetText("stderr_tail").Length > 0).ToList();
        if (all.Count == 0) return;
        printer.PrintLine("");
        foreach (var output in all.Where(o => verbose || o.Name == all[^1].Name || HasFailed(steps.GetValueOrDefault(o.Name)))
            .TakeLast(MaxOutputsShown))
        {
            var hasSeveralHosts = steps.GetValueOrDefault(output.Name).GetItems("hosts").Skip(1).Any();
            PrintOutputTail(printer, output.Name, output.Value, hasSeveralHosts ? ", all hosts interleaved" : "", verbose ? int.MaxValue : MaxOutputLines);
        }
        printer.PrintLine($"--- all output: {CliExecutable.Name} run logs {session.GetText("session_id")}");
    }

    private static bool HasFailed(JsonElement step) =>
        step.GetText("state") == "failed" || step.GetText("outcome") is "failed" or "unknown" || step.GetItems("hosts").Any(HostResultFormatter.HasFailed);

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
            new JsonTableColumn("STATE", h => HostResultFormatter.FormatState(h) + StateNameFormatter.FormatReason(h)),
            new JsonTableColumn("EXIT", "exit_code"),
            new JsonTableColumn("TIME", FormatDuration),
            new JsonTableColumn("DETAIL", "detail") { IsWrapped = true });
    }

    private static void PrintApproval(CliOutputPrinter printer, JsonElement session, JsonElement approval)
    {
        var steps = approval.FormatStepRanges();
        var votes = string.Join("; ", approval.GetItems("votes").Select(v => FormatVote(approval.GetText("quorum"), v)));
        var isPending = ApprovalCommands.IsPending(approval);
        printer.PrintWrapped(
            $"approval {approval.GetText("approval_id")} of step {steps}: {(isPending ? "pending" : approval.GetText("state"))}, "
                + $"requires {approval.GetText("quorum")}{(votes.Length > 0 ? "; " + votes : "")}"
        );
        if (isPending)
            printer.PrintLine(
                $"  approve it with: {CliExecutable.Name} approve {session.GetText("session_id")} --step {ApprovalCommands.GetFirstStep(approval)}   (expires "
                    + $"{printer.FormatTime(approval, "expires_at")})"
            );
    }

    private static string FormatVote(string quorum, JsonElement vote)
    {
        var authority = ApprovalAuthorityFormatter.FormatVoterSuffix(
            quorum, vote.GetText("break_glass"), vote.GetItems("held").Select(ApiJsonExtensions.ToDisplayString));
        var notes = vote.GetText("notes");
        return $"{vote.GetText("by")} {(vote.IsTrue("approved") ? "approved" : "rejected")}{authority}{(notes.Length > 0 ? ": " + notes : "")}";
    }

    private static void PrintOutputTail(CliOutputPrinter printer, string step, JsonElement output, string headingSuffix, int maxLines)
    {
        foreach (var (name, field) in new[] { ("stdout", "stdout_tail"), ("stderr", "stderr_tail") })
        {
            var text = output.GetText(field).TrimEnd('\n');
            if (text.Length == 0) continue;
            printer.PrintLine(
                $"--- step {step} {name}, last lines{(output.IsTrue("truncated") ? " (truncated at the size limit)" : "")}{headingSuffix}");
            foreach (var line in text.Split('\n').TakeLast(maxLines)) printer.PrintLine(line.TrimEnd('\r'));
        }
    }
}
