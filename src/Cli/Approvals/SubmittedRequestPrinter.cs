using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Shows a requester what their new run asks approval for, with its preview, without waiting for the decision.</summary>
internal static class SubmittedRequestPrinter
{
    private static readonly TimeSpan PreviewTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Prints the run's state instead if it stops without a request, or if its preview takes long.</summary>
    internal static async Task<int> PrintAsync(ApiCommandContext call, SessionView run)
    {
        if (call.Printer.TryPrintJson(run))
            return GetExitCode(run);
        var id = run.SessionId;
        var time = call.Context.Time;
        var started = time.GetTimestamp();
        call.Printer.PrintStatus($"submitted run {id}");
        while (run.State is not ("completed" or "failed" or "cancelled" or "paused") && time.GetElapsedTime(started) < PreviewTimeout)
        {
            if (run.State == "waiting_for_approval" && await TryPrintRequestAsync(call, id))
                return ExitCodes.Ok;
            await Task.Delay(PollInterval, time, call.CancellationToken);
            run = await BriefResponseReader.GetRunAsync(call, id);
        }

        RunShowCommand.PrintSession(call, run);
        if (run.State is not ("completed" or "failed" or "cancelled"))
            call.Printer.PrintStatus($"watch it with: {call.Context.CommandName} run watch {id}");
        return GetExitCode(run);
    }

    /// <summary>A submission succeeds unless its run is known to have gone wrong. A pause for a question has no reason.</summary>
    internal static int GetExitCode(SessionView run) => run is { State: "failed" or "cancelled" } or { State: "paused", Reason.Length: > 0 }
        ? ExitCodes.FromSessionState(run.State)
        : ExitCodes.Ok;

    private static async Task<bool> TryPrintRequestAsync(ApiCommandContext call, long id)
    {
        var page = await call.Client.Approvals.GetAsync(new() { State = "open", SessionId = id }, call.CancellationToken);
        if (page.Items is not [var request, ..])
            return false;
        await (IsShownByItsDiff(request) ? PrintDiffAsync(call, request) : ApprovalRequestPrinter.PrintAsync(call, request));
        call.Printer.PrintStatus($"waiting for approval ({request.Quorum}): {CliExecutable.Name} approve {id}");
        return true;
    }

    /// <summary>The requester has just typed the statement, so its rows are the only news.</summary>
    private static bool IsShownByItsDiff(ApprovalItem request) => request is
    {
        RunbookId: "command" or "undo",
        Steps: [{ Connector: "database", Effect.Preview: "complete", Destructive: false }],
        Recap.Objections.Count: 0,
        GrantScope.Exists: false,
    };

    private static async Task PrintDiffAsync(ApiCommandContext call, ApprovalItem request)
    {
        var printer = call.Printer;
        StepDetailsPrinter.PrintUndoWarnings(printer, request.RunbookId, request.Steps[0].Fields);
        if (request.RunbookId == "command") printer.PrintLine($"effect: {new PreviewStep(request.Steps[0].Json).ReadEffect().ToSummary()}");
        foreach (var preview in request.Findings.Split().Previews)
        {
            foreach (var line in preview.Output.Split('\n')) printer.PrintLine(line);
            await new SqlResultPrinter(call).PrintExcerptAsync(request.SessionId, preview.StepNumber);
        }
    }
}
