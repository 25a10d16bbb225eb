using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>A decision on a step. If the approval ID or digest is set, the decision applies only to that request.</summary>
internal sealed record ApprovalDecision(long RunId, long Step, bool IsApproved)
{
    internal string? ApprovalId { get; init; }

    internal string? Digest { get; init; }

    internal int? GrantSeconds { get; init; }

    internal bool ExtendsGrant { get; init; }
}

/// <summary>Implements <c>cavra approve</c>, <c>cavra reject</c> and <c>cavra approval</c>.</summary>
internal static class ApprovalCommands
{
    internal static Command CreateApproveCommand(CliContext context) =>
        CreateDecisionCommand(context, "approve", "Approve a step that is waiting for approval\nAt a terminal, it shows the request and asks, unless --approval-id or --digest names the one that you reviewed.", approved: true);

    internal static Command CreateRejectCommand(CliContext context) =>
        CreateDecisionCommand(context, "reject", "Reject a step and pause its run", approved: false);

    internal static Command Create(CliContext context) => new("approval", "List, approve and reject approval requests")
    {
        ApprovalListCommand.Create(context, "list"),
        CreateApproveCommand(context),
        CreateRejectCommand(context),
    };

    private static Command CreateDecisionCommand(CliContext context, string verb, string description, bool approved)
    {
        var id = RunCommands.CreateIdArgument();
        (id.Arity, id.Description) = (ArgumentArity.ZeroOrOne, "Run ID or ticket. In an interactive terminal, omit it to select and review a pending request.");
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
        var grant = approved ? new GrantOptions() : null;
        grant?.AddTo(command);
        var watch = new Option<bool>("--watch", "-w") { Description = "Then watch the run until it finishes" };
        var exitStatus = new Option<bool>("--exit-status") { Description = "Like --watch, but exit as `run watch --exit-status` does" };
        if (approved) command.Add(watch);
        if (approved) command.Add(exitStatus);
        return command.WithApiHandler(context, "approver", async call =>
        {
            var runId = call.FindRunId(id);
            var selection = new RequestSelection(call.GetValue(step), call.GetValue(approval), call.GetValue(digest));
            if (runId is null && (selection.Step is not null || !selection.ShouldReview(call)))
                throw new CliFailureException($"specify a run ID or ticket. To see pending approvals: {CliExecutable.Name} approvals", ExitCodes.Usage);
            grant?.Validate(call);
            var vote = runId is { } run
                ? await CreateDecisionAsync(call, run, selection, approved, grant)
                : await ApprovalChooser.ChooseAsync(call, approved, grant);
            if (vote is null) return ExitCodes.Ok;
            var response = await SendVoteAsync(call, vote, call.GetValue(notes), call.GetValue(role));
            var usesExitStatus = vote.IsApproved && call.GetValue(exitStatus);
            return await ReportVoteAsync(call, vote, response, vote.IsApproved && call.GetValue(watch), usesExitStatus);
        });
    }

    private static async Task<SessionView> SendVoteAsync(ApiCommandContext call, ApprovalDecision vote, string? comment, string? role)
    {
        // As in the console, a rejection needs a comment. Scripts only get a warning, because existing ones must keep working.
        if (!vote.IsApproved && string.IsNullOrWhiteSpace(comment))
        {
            if (call.IsInteractive) comment = await TerminalPrompt.AskAsync(call.Context, "Reason for rejecting", call.CancellationToken);
            else call.Printer.PrintStatus("warning: the rejection has no comment. To tell the requester why, use --comment TEXT.");
        }
        var request = new ApproveRequest
        {
            StepNumber = vote.Step,
            Approved = vote.IsApproved,
            Notes = comment,
            ApproverRole = role,
            ApprovalId = vote.ApprovalId,
            Digest = vote.Digest,
            GrantSeconds = vote.GrantSeconds,
            ExtendGrant = vote.ExtendsGrant ? true : null,
        };
        return await call.Client.Executions[vote.RunId].Approve.PostAsync(
            request, new() { View = BriefResponseReader.GetCommandView(call) }, call.CancellationToken);
    }

    private static async Task<int> ReportVoteAsync(
        ApiCommandContext call, ApprovalDecision vote, SessionView response, bool shouldWatch, bool usesExitStatus)
    {
        var subject = response.IsNumbered() ? $"step {vote.Step} " : "";
        var summary = $"run {vote.RunId}: {subject}{(vote.IsApproved ? "approved" : "rejected")}; "
            + $"now {StateNameFormatter.FormatRunState(response)}{FormatQuorumProgress(response, vote.Step)}"
            + FormatGrant(response, vote);
        if (!shouldWatch && !usesExitStatus)
            return call.Printer.PrintResponse(response, summary);
        if (response.State is "completed" or "failed" or "cancelled")
        {
            call.Printer.PrintResponse(response, summary);
            return usesExitStatus ? ExitCodes.FromSessionState(response.State) : ExitCodes.Ok;
        }

        call.Printer.PrintStatus(summary);
        var outcome = await RunWatchCommand.WatchSessionAsync(call, vote.RunId, usesExitStatus, response.LastEventSeq);
        // An error would suggest that the vote had failed.
        return usesExitStatus ? outcome : ExitCodes.Ok;
    }

    private static string FormatGrant(SessionView run, ApprovalDecision vote)
    {
        if (vote is { ExtendsGrant: true, GrantSeconds: null }) return ". Your vote also covers the grant's later runs on these hosts";
        if (vote.GrantSeconds is not { } given || run.Approvals.LastOrDefault(a => a.GrantId.Length > 0) is not { } approval) return "";
        var seconds = approval.Votes.Min(cast => cast.GrantSeconds) ?? given;
        return $". Granted {Grants.GrantedRuns.FormatPeriod((int)seconds)} of {(vote.ExtendsGrant ? approval.GrantExtension : approval.GrantScope).Summary}. "
            + $"To end that: {CliExecutable.Name} grant revoke {approval.GrantId}";
    }

    private static async Task<ApprovalDecision?> CreateDecisionAsync(
        ApiCommandContext call, long runId, RequestSelection selection, bool approved, GrantOptions? grant)
    {
        var decision = new ApprovalDecision(runId, selection.Step ?? 0, approved) { ApprovalId = selection.ApprovalId, Digest = selection.Digest };
        if (selection.Step is not null && grant is null) return decision;
        var run = await BriefResponseReader.GetRunAsync(call, runId);
        if (approved && selection.ShouldReview(call)) return await ApprovalChooser.ReviewRunAsync(call, run, selection.Step, grant);
        if (approved) await RestoredRunWarner.WarnAsync(call, runId);
        var pending = run.Approvals.LastOrDefault(a => IsPending(a.State)) ?? ApprovalView.Empty;
        return decision with
        {
            Step = selection.Step ?? GetSinglePendingStep(run),
            GrantSeconds = grant?.ReadExplicitSeconds(call, pending),
            ExtendsGrant = grant?.IsExtended(call) == true,
        };
    }

    private static long GetSinglePendingStep(SessionView run)
    {
        var pendingSteps = run.Approvals.Where(a => IsPending(a.State)).Select(a => a.StepNumbers[0]).ToList();
        return pendingSteps is [var step] ? step : throw CreateSelectionFailure(run, pendingSteps);
    }

    /// <summary>Explains that the run has no pending request, or several.</summary>
    internal static CliFailureException CreateSelectionFailure(SessionView run, List<long> pendingSteps) => pendingSteps.Count == 0
        ? new($"run {run.SessionId} has no pending approval (state: {StateNameFormatter.FormatSessionState(run.State)}).")
        : new($"several approvals are pending. Select one with --step {string.Join(" or ", pendingSteps)}.", ExitCodes.Usage);

    // A vote that does not reach the quorum leaves the approval pending, so show the vote count and the quorum.
    private static string FormatQuorumProgress(SessionView session, long step) =>
        session.Approvals.LastOrDefault(a => IsPending(a.State) && MayCoverStep(a, step)) is { } approval
            ? string.Create(CultureInfo.InvariantCulture, $" (approvals received: {approval.Votes.Count}; required: {approval.Quorum})")
            : "";

    private static bool MayCoverStep(ApprovalView approval, long step) =>
        approval.StepNumbers.Contains(step) || (approval.Covers is { Exists: true } covers && covers.First <= step && step <= covers.Last);

    internal static bool IsPending(string approvalState) => approvalState is "pending" or "notified";

    /// <summary>The options that name one request of a run.</summary>
    private sealed record RequestSelection(int? Step, string? ApprovalId, string? Digest)
    {
        /// <summary>Whether a person is at a terminal, and has not named the request that they reviewed. A step can have had several.</summary>
        internal bool ShouldReview(ApiCommandContext call) => !call.Printer.IsJson && TerminalPrompt.CanAskPlainly(call.Context)
            && string.IsNullOrWhiteSpace(ApprovalId) && string.IsNullOrWhiteSpace(Digest);
    }
}
