using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Lets the user choose a pending request on a terminal, review it in full and confirm the decision.</summary>
internal static class ApprovalChooser
{
    /// <summary>Returns a vote that is bound to the request as it was shown, or null if the user did not decide.</summary>
    /// <param name="approve">True for <c>cavra approve</c>, which also offers to reject, and false for <c>cavra reject</c>.</param>
    internal static async Task<ApprovalVote?> ChooseAsync(ApiCommandContext call, bool approve)
    {
        var page = await PagedListReader.ReadAllPagesAsync(call, "/api/v1/approvals?state=open&limit=200");
        var requests = page.GetItems("items").Where(item => item.IsTrue("eligible")).ToList();
        if (requests.Count == 0)
        {
            call.Printer.PrintStatus(page.GetItems("items").Any()
                ? $"You cannot approve or reject any of the pending requests. To see why: {CliExecutable.Name} approvals -o wide"
                : "no pending approvals");
            return null;
        }
        var request = requests.Count == 1 ? requests[0] : await SelectRequestAsync(call, requests);
        ApprovalRequestPrinter.Print(call, request);
        call.Printer.PrintLine("");
        var question = $"Step {request.FormatStepRanges()} of run {request.GetText("session_id")} ({request.GetText("ticket_id")}, "
            + $"{request.GetText("environment")}): {(approve ? "[a]pprove, " : "")}[r]eject or [q]uit";
        string[] answers = approve ? ["a", "approve", "r", "reject", "q", "quit", ""] : ["r", "reject", "q", "quit", ""];
        var answer = await TerminalPrompt.AskAsync(
            call.Context, question, call.CancellationToken, text => answers.Contains(text) ? null : $"Enter {(approve ? "a, " : "")}r or q.");
        if (answer is "q" or "quit" or "")
        {
            call.Printer.PrintStatus("The request is still pending.");
            return null;
        }
        return new ApprovalVote(request.GetInt64OrNull("session_id") ?? 0, ApprovalCommands.GetFirstStep(request), IsApproved: answer[0] == 'a')
        {
            ApprovalId = request.GetText("approval_id"),
            Digest = request.GetText("digest") is { Length: > 0 } digest ? digest : null,
        };
    }

    private static async Task<JsonElement> SelectRequestAsync(ApiCommandContext call, List<JsonElement> requests)
    {
        foreach (var (index, request) in requests.Index())
            call.Printer.PrintTruncated($"{index + 1,2}) run {request.GetText("session_id")}, {request.GetText("ticket_id")}, "
                + $"{request.GetText("environment")}, by {request.GetText("requested_by")}: {ApprovalRequestPrinter.FormatSummary(request)}");
        var answer = await TerminalPrompt.AskAsync(call.Context, $"Request to review [1-{requests.Count}]", call.CancellationToken, text =>
            int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= requests.Count
                ? null
                : $"Enter a number from 1 to {requests.Count}.");
        return requests[int.Parse(answer, CultureInfo.InvariantCulture) - 1];
    }
}
