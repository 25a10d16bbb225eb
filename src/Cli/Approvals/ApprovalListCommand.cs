using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Implements <c>cavra approvals</c> and <c>cavra approval list</c>.</summary>
internal static class ApprovalListCommand
{
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    internal static Command Create(CliContext context, string name)
    {
        var id = new RunIdArgument("ID") { Description = "Run ID or ticket ID. If you specify one, the command shows the details of that run's approval requests.", Arity = ArgumentArity.ZeroOrOne };
        var state = new Option<string>("--state")
        {
            Description = "Approval requests to list: open (still pending), decided or all",
            DefaultValueFactory = _ => "open",
            HelpName = "open|decided|all",
        };
        state.AcceptOnlyFromAmong("open", "decided", "all");
        var verbose = RunCommands.CreateVerboseOption("Show each request in full, including the commands, the rollback and the reason approval is required");
        var command = new Command(name, "List pending approvals\nThe requests that expire soonest are listed first.") { id, state, verbose };
        return command.WithApiHandler(context, "approver", async call =>
        {
            var runId = call.FindRunId(id);
            Task<ApprovalItemPage> GetPageAsync(string? view) =>
                call.Client.Approvals.GetAsync(new() { State = call.GetValue(state), Limit = 200, View = view }, call.CancellationToken);
            // A request that is printed in full must name every host.
            var page = await (runId is not null ? GetRequestsForRunAsync(call, runId.Value, call.GetValue(state)!)
                : call.Printer.IsJson || call.GetValue(verbose) ? GetPageAsync(null)
                : GetPageAsync(BriefResponseReader.View));
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            await call.LoadNamesAsync();
            var requests = page.Items.ToList();
            var isOpen = call.GetValue(state) == "open";
            var questions = isOpen && (runId is null || requests.Count == 0)
                ? await PendingQuestionFinder.DescribePendingQuestionsAsync(call, runId)
                : [];
            PrintTable(call.Printer, requests, isOpen, questions.Count > 0 || runId is not null ? "no pending approvals" : "no pending approvals or questions");
            if (call.GetValue(verbose) || runId is not null)
            {
                foreach (var request in requests)
                    await PrintRequestWithCommandAsync(call, request);
            }
            else if (requests.Count > 0) PrintSummaries(call, requests);
            foreach (var question in questions) call.Printer.PrintLine(question);
            return ExitCodes.Ok;
        });
    }

    /// <summary>Returns the approval requests of one run. A request is listed shortly after its run starts to wait, so this waits for it.</summary>
    internal static async Task<ApprovalItemPage> GetRequestsForRunAsync(ApiCommandContext call, long runId, string state)
    {
        var time = call.Context.Time;
        var started = time.GetTimestamp();
        while (true)
        {
            var page = await call.Client.Approvals.GetAllAsync(new() { State = state, SessionId = runId }, call.CancellationToken);
            if (page.Items.Count > 0 || state == "decided" || time.GetElapsedTime(started) > ListingTimeout || !await IsWaitingAsync(call, runId))
                return page;
            await Task.Delay(PollInterval, time, call.CancellationToken);
        }
    }

    private static async Task<bool> IsWaitingAsync(ApiCommandContext call, long runId)
    {
        try
        {
            return (await BriefResponseReader.GetRunAsync(call, runId)).State == "waiting_for_approval";
        }
        catch (CliFailureException e) when (e.Code is not null && e.Code != Wire.ApiError.NotFound)
        {
            // A run that the caller cannot open has no requests for them. An unknown run is an error.
            return false;
        }
    }

    private static void PrintTable(CliOutputPrinter printer, List<ApprovalItem> requests, bool isOpen, string emptyMessage) => printer.PrintTable(
        requests,
        emptyMessage,
        new("RUN", item => item.SessionId.ToText()),
        // Scripts pass this column to --step.
        new("STEP", item => item.IsNumbered() || printer.MaxWidth is null ? ApprovalRequestPrinter.FormatSteps(item) : ""),
        new("TICKET", item => item.TicketId),
        new("RUNBOOK", item => item.RunbookId),
        new("BLAST RADIUS", item => item.BlastRadius == "low" ? "" : item.BlastRadius) { IsOptional = true },
        new("ENV", item => item.Environment),
        new("NEEDS", item => item.Quorum) { IsOptional = true },
        new("STATE", item => item.State) { IsOptional = isOpen },
        new("TIME LEFT", FormatTimeLeft),
        new("YOU", item => item.Eligible ? "can approve" : item.IneligibleReason) { IsOptional = true });

    // No ready-made `approve` command is printed here, because a summary may not show everything that the approval covers.
    private static void PrintSummaries(ApiCommandContext call, List<ApprovalItem> requests)
    {
        call.Printer.PrintLine("");
        foreach (var request in requests)
        {
            var note = ApprovalCommands.IsPending(request.State) && !request.Eligible ? " (you cannot approve it)" : "";
            call.Printer.PrintTruncated(
                $"run {request.SessionId} by {call.Printer.Names.Format(request.RequestedBy)}{note}: {ApprovalRequestPrinter.FormatSummary(request)}");
        }
        call.Printer.PrintLine("");
        call.Printer.PrintFields(
            ("full request", $"{CliExecutable.Name} approvals RUN"),
            ("review and approve", $"{CliExecutable.Name} approve"),
            ("console", call.Api.Target.GetConsoleUrl("/approvals")));
    }

    private static async Task PrintRequestWithCommandAsync(ApiCommandContext call, ApprovalItem request)
    {
        await ApprovalRequestPrinter.PrintAsync(call, request);
        // The ID binds the vote to the request above, and skips the review. A requester who passed it on would make a blind vote look reviewed.
        var reviewed = request.Eligible ? $" --approval-id {request.ApprovalId}" : "";
        var step = request.IsNumbered() ? $" --step {request.StepNumbers[0]}" : "";
        call.Printer.PrintLine($"  {CliExecutable.Name} approve {request.SessionId}{step}{reviewed}");
        call.Printer.PrintLine($"  console: {ConsoleLinks.GetRunUrl(call, request.SessionId)}");
    }

    private static string FormatTimeLeft(ApprovalItem approval) =>
        approval.SecondsLeft < 0 ? "expired" : RelativeTimeFormatter.FormatDuration(TimeSpan.FromSeconds(approval.SecondsLeft));
}
