using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Implements <c>cavra approvals</c> and <c>cavra approval list</c>.</summary>
internal static class ApprovalListCommand
{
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
            var path = $"/api/v1/approvals?state={call.GetValue(state)}&limit=200";
            // A request that is printed in full must name every host.
            var page = await (runId is not null ? GetRequestsForRunAsync(call, runId.Value, call.GetValue(state)!)
                : call.Printer.IsJson || call.GetValue(verbose) ? call.Api.GetAsync(path, call.CancellationToken)
                : BriefResponseReader.GetAsync(call, path));
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            var (requests, isOpen) = (page.GetItems("items").ToList(), call.GetValue(state) == "open");
            var questions = isOpen && runId is null ? await PendingQuestionFinder.DescribePendingQuestionsAsync(call) : [];
            PrintTable(call.Printer, requests, isOpen, questions.Count > 0 || runId is not null ? "no pending approvals" : "no pending approvals or questions");
            if (call.GetValue(verbose) || runId is not null) requests.ForEach(request => PrintRequestWithCommand(call, request));
            else if (requests.Count > 0) PrintSummaries(call, requests);
            foreach (var question in questions) call.Printer.PrintLine(question);
            return ExitCodes.Ok;
        });
    }

    /// <summary>Returns a page with the approval requests of one run. The API cannot filter by run.</summary>
    internal static async Task<JsonElement> GetRequestsForRunAsync(ApiCommandContext call, long runId, string state)
    {
        var all = await PagedListReader.ReadAllPagesAsync(call, $"/api/v1/approvals?state={state}&limit=200");
        var items = all.GetItems("items").Where(a => a.GetInt64OrNull("session_id") == runId).Select(a => a.GetRawText());
        return JsonElement.Parse($$"""{"items":[{{string.Join(',', items)}}],"next_cursor":null}""");
    }

    private static void PrintTable(CliOutputPrinter printer, List<JsonElement> requests, bool isOpen, string emptyMessage) => printer.PrintTable(
        requests,
        emptyMessage,
        new JsonTableColumn("RUN", "session_id"),
        new JsonTableColumn("STEP", ApiJsonExtensions.FormatStepRanges),
        new JsonTableColumn("TICKET", "ticket_id"),
        new JsonTableColumn("RUNBOOK", "runbook_id"),
        new JsonTableColumn("BLAST RADIUS", "blast_radius") { IsOptional = true },
        new JsonTableColumn("ENV", "environment"),
        new JsonTableColumn("NEEDS", "quorum") { IsOptional = true },
        new JsonTableColumn("STATE", "state") { IsOptional = isOpen },
        new JsonTableColumn("TIME LEFT", FormatTimeLeft),
        new JsonTableColumn("YOU", item => item.IsTrue("eligible") ? "can approve" : item.GetText("ineligible_reason")) { IsOptional = true });

    // No ready-made `approve` command is printed here, because a summary may not show everything that the approval covers.
    private static void PrintSummaries(ApiCommandContext call, List<JsonElement> requests)
    {
        call.Printer.PrintLine("");
        foreach (var request in requests)
        {
            var note = ApprovalCommands.IsPending(request) && !request.IsTrue("eligible") ? " (you cannot approve it)" : "";
            call.Printer.PrintTruncated(
                $"run {request.GetText("session_id")} by {request.GetText("requested_by")}{note}: {ApprovalRequestPrinter.FormatSummary(request)}");
        }
        call.Printer.PrintLine("");
        call.Printer.PrintFields(
            ("full request", $"{CliExecutable.Name} approvals RUN"),
            ("review and approve", $"{CliExecutable.Name} approve"),
            ("console", call.Api.Target.GetConsoleUrl("/approvals")));
    }

    private static void PrintRequestWithCommand(ApiCommandContext call, JsonElement request)
    {
        ApprovalRequestPrinter.Print(call, request);
        // Include the approval ID so that the vote applies only to the request printed above. A later attempt has a different ID.
        call.Printer.PrintLine($"  {CliExecutable.Name} approve {request.GetText("session_id")} --step {ApprovalCommands.GetFirstStep(request)} "
            + $"--approval-id {request.GetText("approval_id")}");
        call.Printer.PrintLine($"  console: {ConsoleLinks.GetRunUrl(call, request)}");
    }

    private static string FormatTimeLeft(JsonElement approval) => approval.GetInt64OrNull("seconds_left") switch
    {
        null => "",
        < 0 => "expired",
        { } seconds => RelativeTimeFormatter.FormatDuration(TimeSpan.FromSeconds(seconds)),
    };
}
