using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Lets the user choose a pending request on a terminal, review it in full and confirm the decision.</summary>
internal static class ApprovalChooser
{
    private static readonly TimeSpan PreviewTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns a decision that is bound to the request as it was shown, or null if the user did not decide.</summary>
    /// <param name="approve">True for <c>cavra approve</c>, which also offers to reject, and false for <c>cavra reject</c>.</param>
    internal static async Task<ApprovalDecision?> ChooseAsync(ApiCommandContext call, bool approve, GrantOptions? grant)
    {
        var page = await call.Client.Approvals.GetAllAsync(new() { State = "open" }, call.CancellationToken);
        var requests = page.Items.Where(item => item.Eligible).ToList();
        if (requests.Count == 0)
        {
            call.Printer.PrintStatus(page.Items.Count > 0
                ? $"You cannot approve or reject any of the pending requests. To see why: {CliExecutable.Name} approvals -o wide"
                : "no pending approvals");
            return null;
        }
        return await ReviewAsync(call, requests.Count == 1 ? requests[0] : await SelectRequestAsync(call, requests), approve, grant);
    }

    /// <summary>Shows the run's pending request and asks. If the run has not asked yet, waits until it does.</summary>
    internal static async Task<ApprovalDecision?> ReviewRunAsync(ApiCommandContext call, SessionView run, int? step, GrantOptions? grant)
    {
        if (IsPreparing(run)) run = await WaitForRequestAsync(call, run);
        var requests = (await ApprovalListCommand.GetRequestsForRunAsync(call, run.SessionId, "open")).Items.ToList();
        var selected = requests.FindAll(request => step is null || request.StepNumbers.Contains(step.Value));
        if (selected.Count == 0 && requests.Count > 0)
            throw new CliFailureException($"step {step} of run {run.SessionId} has no pending approval.");
        if (selected is not [var only])
            throw ApprovalCommands.CreateSelectionFailure(run, selected.ConvertAll(request => request.StepNumbers[0]));
        if (!only.Eligible)
            throw CliFailureException.WithCode(only.IneligibleReason, ExplainIneligibility(only));
        return await ReviewAsync(call, only, approve: true, grant);
    }

    /// <summary>Returns whether the run is still on its way to its first request, as it is while its preview runs.</summary>
    private static bool IsPreparing(SessionView run) =>
        run.State is not ("completed" or "failed" or "cancelled" or "paused") && run.Approvals.Count == 0;

    private static async Task<SessionView> WaitForRequestAsync(ApiCommandContext call, SessionView run)
    {
        var id = run.SessionId;
        call.Printer.PrintStatus($"run {id} has not asked for approval yet; waiting for its preview (Ctrl-C stops waiting)");
        var started = call.Context.Time.GetTimestamp();
        while (IsPreparing(run) && call.Context.Time.GetElapsedTime(started) < PreviewTimeout)
        {
            await Task.Delay(PollInterval, call.Context.Time, call.CancellationToken);
            run = await BriefResponseReader.GetRunAsync(call, id);
        }

        return run;
    }

    private static string ExplainIneligibility(ApprovalItem request) => request.IneligibleReason switch
    {
        var code when code == Wire.ApiError.SelfApproval => "You had a part in this request, so another person must approve it.",
        var code when code == Wire.ApiError.AlreadyVoted => "You have already voted on this approval.",
        var code when code == Wire.ApiError.AccessDenied => "The access list does not let you approve this run.",
        _ => $"You cannot approve this request, which requires {request.Quorum}.",
    };

    private static async Task<ApprovalDecision?> ReviewAsync(ApiCommandContext call, ApprovalItem request, bool approve, GrantOptions? grant)
    {
        await ApprovalRequestPrinter.PrintAsync(call, request);
        call.Printer.PrintLine("");
        var grantSeconds = grant?.ReadOfferedSeconds(call, request.GrantScope);
        var isExtended = grant?.IsExtended(call) == true;
        var offer = VoteGrant.Create(request, grantSeconds, isExtended);
        if (offer is not null) call.Printer.PrintWrapped($"Approving also grants {offer.Description}.");
        var answer = await AskForDecisionAsync(call, request, approve, offer);
        if (answer is "q" or "quit" or "")
        {
            call.Printer.PrintStatus("The request is still pending.");
            return null;
        }
        return new ApprovalDecision(request.SessionId, request.StepNumbers[0], IsApproved: answer[0] != 'r')
        {
            ApprovalId = request.ApprovalId,
            Digest = request.Digest is { Length: > 0 } digest ? digest : null,
            GrantSeconds = answer[0] == 'a' ? grantSeconds : null,
            ExtendsGrant = answer[0] == 'a' && isExtended,
        };
    }

    private static async Task<string> AskForDecisionAsync(ApiCommandContext call, ApprovalItem request, bool approve, VoteGrant? offer)
    {
        List<(string Word, string Label)> choices = [];
        if (approve) choices.Add(("approve", offer is null ? "[a]pprove" : $"[a]pprove and grant {offer.Label}"));
        if (offer is not null && !request.GrantScope.Runs.Exists) choices.Add(("only", "[o]nly this command"));
        choices.Add(("reject", "[r]eject"));
        var subject = request.IsNumbered() ? $"Step {ApprovalRequestPrinter.FormatSteps(request)} of run" : "Run";
        var question = $"{subject} {request.SessionId} ({request.TicketId}, "
            + $"{request.Environment}): {string.Join(", ", choices.Select(choice => choice.Label))} or [q]uit";
        var letters = choices.ConvertAll(choice => choice.Word[..1]);
        string[] answers = [.. letters, .. choices.Select(choice => choice.Word), "q", "quit", ""];
        return await TerminalPrompt.AskAsync(
            call.Context, question, call.CancellationToken, text => answers.Contains(text) ? null : $"Enter {string.Join(", ", letters)} or q.");
    }

    private static async Task<ApprovalItem> SelectRequestAsync(ApiCommandContext call, List<ApprovalItem> requests)
    {
        await call.LoadNamesAsync();
        foreach (var (index, request) in requests.Index())
            call.Printer.PrintTruncated($"{index + 1,2}) run {request.SessionId}, {request.TicketId}, "
                + $"{request.Environment}, by {call.Printer.Names.Format(request.RequestedBy)}: {ApprovalRequestPrinter.FormatSummary(request)}");
        var answer = await TerminalPrompt.AskAsync(call.Context, $"Request to review [1-{requests.Count}]", call.CancellationToken, text =>
            int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= requests.Count
                ? null
                : $"Enter a number from 1 to {requests.Count}.");
        return requests[int.Parse(answer, CultureInfo.InvariantCulture) - 1];
    }
}
