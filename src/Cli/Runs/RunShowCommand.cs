using System.CommandLine;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Wire;
using ApprovalAuthorityFormatter = Cavra.Actors.Approvals.ApprovalAuthorityFormatter;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run show</c>, which prints a run's steps, approvals and recent output.</summary>
internal static class RunShowCommand
{
    private const int MaxOutputsShown = 50;
    private const int MaxOutputLines = 10;

    // If a step has more hosts than this, the hosts without problems are counted instead of listed.
    private const int MaxHostsListed = 20;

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
        return command.WithApiHandler(context, "operator", async call =>
        {
            var session = await (call.Printer.IsJson || call.GetValue(verbose)
                ? call.Client.Executions[call.GetValue(id)].GetAsync(new() { At = call.GetValue(atEvent) }, call.CancellationToken)
                : BriefResponseReader.GetRunAsync(call, call.GetValue(id), call.GetValue(atEvent)));
            await call.LoadNamesAsync();
            if (call.Printer.IsJson) call.Printer.PrintJson(session);
            else if (call.GetValue(atEvent) is not null) PrintSession(call, session, call.GetValue(verbose));
            else await PrintWithApprovedChangesAsync(call, session, call.GetValue(verbose));
            return call.GetValue(exitStatus) ? ExitCodes.FromSessionState(session.State) : ExitCodes.Ok;
        });
    }

    internal static void PrintSession(ApiCommandContext call, SessionView session, bool verbose = false)
    {
        PrintOverview(call, session, verbose);
        PrintNextActionsAndOutput(call.Printer, session, verbose, []);
    }

    private static async Task PrintWithApprovedChangesAsync(ApiCommandContext call, SessionView session, bool verbose)
    {
        var changes = await RunRecordPrinter.LoadApprovedChangesAsync(call, session);
        PrintOverview(call, session, verbose);
        await RunRecordPrinter.PrintApprovedChangesAsync(call, session, changes);
        await RunRecordPrinter.PrintInspectionsAsync(call, session);
        PrintNextActionsAndOutput(call.Printer, session, verbose, changes);
    }

    private static void PrintOverview(ApiCommandContext call, SessionView session, bool verbose)
    {
        var printer = call.Printer;
        PrintSummary(printer, session, ConsoleLinks.GetRunUrl(call, session.SessionId), verbose);
        printer.PrintLine("");
        PrintSteps(printer, session, verbose);
        foreach (var line in CredentialLeasesCommand.FormatLeaseGapWarnings(session)) printer.PrintLine(line);
        if (BriefResponseReader.IsExcerpt(session)) RunTotalsPrinter.PrintTotals(printer, session);
        else PrintAllHostResults(printer, session);
        // Leave out approvals that the policy granted or that ended without a vote.
        var approvals = session.Approvals.Where(a => verbose || ApprovalCommands.IsPending(a.State) || a.Votes.Count > 0).ToList();
        if (approvals.Count > 0) printer.PrintLine("");
        foreach (var approval in approvals) PrintApproval(printer, session, approval);
    }

    private static void PrintNextActionsAndOutput(CliOutputPrinter printer, SessionView session, bool verbose, List<ApprovalFindings> changes)
    {
        if (session.State == "paused") printer.PrintLine("");
        if (!RunAnswerCommand.PrintOpenQuestion(printer, session))
            foreach (var line in NextActionFormatter.FormatNextActions(session)) printer.PrintLine(line);
        PrintStepOutputs(printer, session, verbose, changes);
        if (RunResultCommand.FormatHint(session) is { } hint)
            printer.PrintLine("--- " + hint);
    }

    private static void PrintAllHostResults(CliOutputPrinter printer, SessionView session)
    {
        var hasManySteps = session.Steps.Count > StepTablePrinter.MaxStepsShown;
        foreach (var step in session.Steps
            .Where(s => hasManySteps ? s.Hosts.Any(HostResultFormatter.HasFailed) : ShouldShowHostResults(s)))
            PrintHostResults(printer, step);
        foreach (var step in session.Steps.Where(s => hasManySteps ? s.Items.Any(item => item.State == "failed") : s.Items.Count > 0))
            ItemResultPrinter.PrintTable(printer, step);
    }

    private static void PrintSummary(CliOutputPrinter printer, SessionView session, string url, bool verbose) =>
        printer.PrintWrappedFields(
            ("run", session.SessionId.ToText()),
            ("title", session.Title),
            ("ticket", session.TicketId),
            ("runbook", FormatRunbook(session)),
            ("state", FormatSessionState(session)),
            ("cause", RunRecordPrinter.FormatCause(session.Recap.Cause, printer.Names.Format(session.Recap.Cause.By))),
            ("outcome", session.Recap.Label.Length > 0 ? $"{session.Recap.Label}. {session.Recap.Result}" : ""),
            ("waiting for", verbose && IsWaitingForPerson(session.State) ? "a person (the run does not occupy a worker slot while it waits)" : ""),
            ("env", $"{(verbose ? session.EnvironmentProfile : EnvironmentProfileSelector.FormatEnvironment(session.EnvironmentProfile))}, "
                + $"approval mode {ApprovalModeReader.GetMode(session)}"),
            ("worker", verbose ? session.WorkerId : ""),
            ("on", RunRecordPrinter.FormatTargets(session)),
            ("by", printer.Names.Format(session.RequestedBy)),
            ("emergency login", session.Origin.EmergencyLogin),
            ("reason", session.Origin.Reason.ToCommandSummary()),
            ("objections", string.Join(' ', RunRecordPrinter.FormatObjections(session.Recap, printer.Names))),
            ("approved by", RunRecordPrinter.FormatApprovers(session, printer.Names)),
            ("groups", verbose ? session.Facts.Groups.ToText() : ""),
            ("size", verbose ? FormatHostCountAndBlastRadius(session.Facts) : ""),
            ("labels", verbose ? FormatHostLabels(session.Facts) : ""),
            ("break-glass", ApprovalAuthorityFormatter.FormatBypassNotice(session.BreakGlass) is null ? session.BreakGlass : ""),
            ("approval", ApprovalAuthorityFormatter.FormatBypassNotice(session.BreakGlass) ?? ""),
            ("grant", session.Grant.GrantId),
            ("created", printer.FormatTime(session.CreatedAt)),
            ("starts", RunWindowOptions.FormatWindow(session.Origin)),
            ("ended", printer.FormatTime(session.CompletedAt)),
            ("detail", session.ScheduledFor is null ? session.Detail : ""),
            ("stopping", FormatPendingStop(session)),
            ("undo", RunRecordPrinter.FormatUndoStatus(session)),
            ("console", url));

    /// <summary>Nobody has written the runbook of a typed command or an undo.</summary>
    private static string FormatRunbook(SessionView session) =>
        session.RunbookId is Actors.Runbooks.AdHocCommand.RunbookId or Sessions.PlannedUndo.RunbookId
            ? ""
            : $"{session.RunbookId} version {session.RunbookVersion}";

    private static string FormatSessionState(SessionView session) => RunAnswerCommand.FindStepAwaitingAnswer(session) is null
        ? StateNameFormatter.FormatRunStateWithReason(session) + FormatStoppedBy(session)
        : StateNameFormatter.NeedsAnswer;

    private static void PrintSteps(CliOutputPrinter printer, SessionView session, bool verbose)
    {
        StepTablePrinter.PrintRun(printer, session, showsAll: verbose);
        foreach (var step in session.Steps.Where(s => s.Detail.Length > 0 || (verbose && s.Fields.Count > 0)))
        {
            printer.PrintWrapped($"{step.ToMention()} {StateNameFormatter.FormatStepState(step.State)}"
                + (step.Detail is { Length: > 0 } detail ? ": " + detail : ""));
            if (verbose) StepDetailsPrinter.PrintStepFields(printer, step.Fields);
        }

        foreach (var step in session.Steps.Where(s => FileEditCommand.Parse(s.Command.Text) is { Action: not FileEditAction.Open }))
        {
            printer.PrintLine($"--- {step.ToMention()} diff");
            printer.PrintIndented(step.Command.Text.ToCommandBlock());
        }

        foreach (var step in session.Steps.Where(s => s.Rollback.State == "failed"))
            printer.PrintLine(
                $"{step.ToMention()} was not rolled back: its rollback {FormatRollbackFailure(step.Rollback)}");
    }

    /// <summary>Prints the last lines of the latest step and of the failed steps, or of all steps if <paramref name="verbose"/> is true.</summary>
    private static void PrintStepOutputs(CliOutputPrinter printer, SessionView session, bool verbose, List<ApprovalFindings> changes)
    {
        var steps = session.Steps.ToDictionary(s => s.StepNumber.ToText());
        var printed = changes.SelectMany(findings => findings.Steps).Select(step => step.StepNumber.ToText()).ToList();
        var all = session.Outputs.Where(o => !printed.Contains(o.Key) && o.Value.StdoutTail.Length + o.Value.StderrTail.Length > 0)
            .Select(o => (Number: o.Key, Output: o.Value, Step: steps.GetValueOrDefault(o.Key, StepView.Empty))).ToList();
        if (all.Count == 0) return;
        printer.PrintLine("");
        foreach (var (number, output, step) in all.Where(o => verbose || o.Number == all[^1].Number || HasFailed(o.Step)).TakeLast(MaxOutputsShown))
        {
            var headingSuffix = step.Hosts.Count > 1 ? ", all hosts interleaved" : "";
            PrintOutputTail(printer, step, number, output, headingSuffix, verbose ? int.MaxValue : MaxOutputLines);
        }
        printer.PrintLine($"--- all output: {CliExecutable.Name} run logs {session.SessionId}");
    }

    private static bool HasFailed(StepView step) =>
        step.State == "failed" || step.Outcome is "failed" or "unknown" || step.Hosts.Any(HostResultFormatter.HasFailed);

    private static string FormatHostCountAndBlastRadius(RunFacts facts) =>
        facts.Exists ? $"{facts.HostCount} hosts, blast radius {facts.BlastRadius}" : "";

    private static string FormatHostLabels(RunFacts facts)
    {
        const int MaxGroups = 5;
        var labelGroups = facts.Hosts.Select(group =>
            $"{string.Join(' ', group.Labels.Select(l => $"{l.Key}={ShellQuoting.Quote(l.Value)}"))} on {group.Names.Count}").ToList();
        return string.Join("; ", labelGroups.Take(MaxGroups))
            + (labelGroups.Count > MaxGroups ? $"; and {labelGroups.Count - MaxGroups} more (use -o json to see all)" : "");
    }

    /// <summary>Returns a " by USER" suffix that names the user who paused or canceled the session, or an empty string.</summary>
    private static string FormatStoppedBy(SessionView session) =>
        session.State is "paused" or "cancelled" && session.StoppedBy is { Length: > 0 } user ? " by " + user : "";

    private static string FormatPendingStop(SessionView session) => session.Stopping.Effect is { Length: > 0 } effect
        ? effect + (session.StoppedBy is { Length: > 0 } user ? $"; requested by {user}" : "") + $": {session.Stopping.Reason}"
        : "";

    /// <summary>Returns whether a session in this state cannot continue without a person.</summary>
    internal static bool IsWaitingForPerson(string state) => state is "waiting_for_approval" or "paused";

    private static string FormatRollbackFailure(RollbackView rollback) => rollback.Outcome == "unknown"
        ? "was interrupted and may have run only partially"
        : rollback.ExitCode is { } code ? $"failed with exit code {code}" : "failed";

    /// <summary>
    /// Returns whether to print per-host results. For a single host, the step's row is enough unless the host reported a problem.
    /// </summary>
    private static bool ShouldShowHostResults(StepView step) =>
        (step.Hosts.Count > 1 && StepTablePrinter.HasOwnRow(step.IsGenerated(), step.State))
        || (step.Items.Count == 0 && step.Hosts.Any(h => h.Detail.Length > 0));

    private static void PrintHostResults(CliOutputPrinter printer, StepView step)
    {
        var hasManyHosts = step.Hosts.Count > MaxHostsListed;
        var hosts = step.Hosts
            .ToLookup(h => !hasManyHosts || HostResultFormatter.HasFailed(h) || h.State == "running" || h.Detail.Length > 0);
        var omittedCounts = hosts[false].CountBy(h => h.State)
            .Select(s => $"{s.Value} {StateNameFormatter.FormatStepState(s.Key)}").ToList();
        printer.PrintLine($"--- {step.ToMention()} by host{(omittedCounts.Count == 0 ? "" : $": {string.Join(", ", omittedCounts)}; use -o json to list them")}");
        if (!hosts[true].Any()) return;
        printer.PrintTable(
            hosts[true],
            "no hosts",
            new("HOST", host => host.Host),
            new("STATE", host => HostResultFormatter.FormatState(host) + StateNameFormatter.FormatReason(host.Reason)),
            new("EXIT", host => host.ExitCode.ToText()),
            new("TIME", host => StepTablePrinter.FormatDuration(host.ExecutionMs)),
            new("DETAIL", host => host.Detail) { IsWrapped = true });
    }

    private static void PrintApproval(CliOutputPrinter printer, SessionView session, ApprovalView approval)
    {
        var steps = session.IsNumbered() ? $" of step {ApiTextFormatter.FormatStepRanges(approval.StepNumbers, approval.Covers)}" : "";
        var option = session.IsNumbered() ? $" --step {approval.StepNumbers[0]}" : "";
        var votes = string.Join("; ", approval.Votes.Select(v => FormatVote(printer, approval.Quorum, v)));
        var isPending = ApprovalCommands.IsPending(approval.State);
        printer.PrintWrapped(
            $"approval {approval.ApprovalId}{steps}: {(isPending ? "pending" : approval.State)}, "
                + $"requires {approval.Quorum}{(votes.Length > 0 ? "; " + votes : "")}"
        );
        if (approval.GrantProblem.Length > 0) printer.PrintWrapped(approval.GrantProblem, "  ");
        if (isPending) ApprovalRequestPrinter.PrintGrantRequest(printer, approval.GrantScope);
        if (isPending)
            printer.PrintLine(
                $"  approve it with: {CliExecutable.Name} approve {session.SessionId}{option}   (expires "
                    + $"{printer.FormatTime(approval.ExpiresAt)})"
            );
    }

    private static string FormatVote(CliOutputPrinter printer, string quorum, ApprovalVote vote)
    {
        var authority = ApprovalAuthorityFormatter.FormatVoterSuffix(quorum, vote.BreakGlass, vote.Held)
            + ApprovalAuthorityFormatter.FormatBasisSuffix(vote.Basis) + ApprovalAuthorityFormatter.FormatSlackSuffix(vote.SlackUser);
        var notes = vote.Notes;
        return $"{printer.Names.Format(vote.By)} {(vote.Approved ? "approved" : "rejected")}{authority}{(notes.Length > 0 ? ": " + notes : "")}";
    }

    private static void PrintOutputTail(
        CliOutputPrinter printer, StepView step, string number, StepOutputView output, string headingSuffix, int maxLines)
    {
        var subject = step.Exists ? step.ToMention() : $"step {number}";
        foreach (var (name, tail) in new[] { ("stdout", output.StdoutTail), ("stderr", output.StderrTail) })
        {
            var text = step.ToOutputText(tail).TrimEnd('\n').ExpandTabs();
            if (text.Length == 0) continue;
            printer.PrintLine(
                $"--- {subject} {name}, last lines{(output.Truncated ? " (truncated at the size limit)" : "")}{headingSuffix}");
            foreach (var line in text.Split('\n').TakeLast(maxLines)) printer.PrintLine(line.TrimEnd('\r'));
        }
    }
}
