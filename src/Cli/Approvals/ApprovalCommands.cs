using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>A decision on a step. If the approval ID or digest is set, the decision applies only to that request.</summary>
internal sealed record ApprovalVote(long RunId, int Step, bool IsApproved)
{
    internal string? ApprovalId { get; init; }

    internal string? Digest { get; init; }
}

/// <summary>Implements <c>cavra approve</c>, <c>cavra reject</c> and <c>cavra approval</c>.</summary>
internal static class ApprovalCommands
{
    internal static Command CreateApproveCommand(CliContext context) =>
        CreateDecisionCommand(context, "approve", "Approve a step that is waiting for approval", approved: true);

    internal static Command CreateRejectCommand(CliContext context) =>
        CreateDecisionCommand(context, "reject", "Reject a step and pause its run", approved: false);

    internal static Command Create(CliContext context) => new("approval", "List, approve and reject approval requests")
    {
        ApprovalListCommand.Create(context, "list"),
        CreateApproveCommand(context),
        CreateRejectCommand(context),
    };

    internal static int GetFirstStep(JsonElement approval) => approval.GetItems("step_numbers").First().GetInt32();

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
        return command.WithApiHandler(context, "approver", async call =>
        {
            var runId = call.FindRunId(id);
            if (runId is null
                && (!call.IsInteractive || call.GetValue(step) is not null || (call.GetValue(approval) ?? call.GetValue(digest)) is not null))
                throw new CliFailureException($"specify a run ID or ticket. To see pending approvals: {CliExecutable.Name} approvals", ExitCodes.Usage);
            var vote = runId is { } run
                ? new ApprovalVote(run, call.GetValue(step) ?? await GetSinglePendingStepAsync(call, run), approved)
                {
                    ApprovalId = call.GetValue(approval),
                    Digest = call.GetValue(digest),
                }
                : await ApprovalChooser.ChooseAsync(call, approved);
            return vote is null ? ExitCodes.Ok : await SendVoteAsync(call, vote, call.GetValue(notes), call.GetValue(role));
        });
    }

    private static async Task<int> SendVoteAsync(ApiCommandContext call, ApprovalVote vote, string? comment, string? role)
    {
        // As in the console, a rejection needs a comment. Scripts only get a warning, because existing ones must keep working.
        if (!vote.IsApproved && string.IsNullOrWhiteSpace(comment))
        {
            if (call.IsInteractive) comment = await TerminalPrompt.AskAsync(call.Context, "Reason for rejecting", call.CancellationToken);
            else call.Printer.PrintStatus("warning: the rejection has no comment. To tell the requester why, use --comment TEXT.");
        }
        var response = await call.Api.PostAsync(
            BriefResponseReader.GetCommandPath(call, RunCommands.GetSessionPath(vote.RunId, "/approve")),
            json =>
            {
                json.WriteNumber("step_number", vote.Step);
                json.WriteBoolean("approved", vote.IsApproved);
                WriteOptionalString(json, "notes", comment);
                WriteOptionalString(json, "approver_role", role);
                WriteOptionalString(json, "approval_id", vote.ApprovalId);
                WriteOptionalString(json, "digest", vote.Digest);
            },
            RunStartCommand.CreateIdempotencyKey(),
            call.CancellationToken
        );
        return call.Printer.PrintResponse(
            response,
            $"run {vote.RunId}: step {vote.Step} {(vote.IsApproved ? "approved" : "rejected")}; "
                + $"now {StateNameFormatter.FormatSessionState(response.GetText("state"))}{FormatQuorumProgress(response, vote.Step)}");
    }

    private static async Task<int> GetSinglePendingStepAsync(ApiCommandContext call, long session)
    {
        var run = await BriefResponseReader.GetRunAsync(call, session);
        var pendingSteps = run.GetItems("approvals").Where(IsPending).Select(GetFirstStep).ToList();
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
        session.GetItems("approvals").LastOrDefault(a => IsPending(a) && MayCoverStep(a, step))
            is { ValueKind: JsonValueKind.Object } approval
            ? string.Create(
                CultureInfo.InvariantCulture,
                $" (approvals received: {approval.GetItems("votes").Count()}; required: {approval.GetText("quorum")})")
            : "";

    private static bool MayCoverStep(JsonElement approval, int step) => approval.GetItems("step_numbers").Any(n => n.GetInt32() == step)
        || (approval.GetInt64OrNull("covers.first") <= step && step <= approval.GetInt64OrNull("covers.last"));

    internal static bool IsPending(JsonElement approval) => approval.GetText("state") is "pending" or "notified";

    private static void WriteOptionalString(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null) json.WriteString(name, value);
    }
}
