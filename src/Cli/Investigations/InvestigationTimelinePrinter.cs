using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Prints an investigation's runs, their results and its comments in chronological order.</summary>
internal static class InvestigationTimelinePrinter
{
    /// <summary>The number of output lines shown per command. <c>cavra run output</c> shows the full output.</summary>
    private const int MaxOutputLines = 5;

    internal static async Task PrintTimelineAsync(ApiCommandContext call, Investigation investigation)
    {
        var printer = call.Printer;
        await call.LoadNamesAsync();
        printer.PrintLine(
            $"{investigation.TicketId}  {investigation.Reason}  ({EnvironmentProfileSelector.FormatEnvironment(investigation.EnvironmentProfile)})");
        printer.PrintLine($"since {investigation.OpenedAt.ToLocalTimeText()}, {investigation.People.ToText()}"
            + (investigation.PageName is { Length: > 0 } page ? $", with {page}" : ""));
        var id = investigation.InvestigationId;
        var sessions = new List<SessionView>();
        // List responses omit hosts, times and output, so fetch the full sessions.
        foreach (var listed in (await call.Client.Investigations[id.ToText()].Runs.GetAllAsync(call.CancellationToken)).Items)
            sessions.Add(await call.Client.Executions[listed.SessionId].GetAsync(call.CancellationToken));
        var comments = await call.Client.Investigations[id.ToText()].Comments.GetAllAsync(call.CancellationToken);
        (DateTimeOffset? At, ApiModel Entry)[] timeline =
        [
            .. sessions.Select(session => (GetTime(session), (ApiModel)session)),
            .. comments.Items.Select(comment => (comment.CreatedAt, (ApiModel)comment)),
        ];
        foreach (var (at, entry) in timeline.OrderBy(item => item.At))
        {
            if (entry is SessionView session) PrintSessionEntry(call, session);
            else if (entry is RunComment { Text.Length: > 0 } comment)
                printer.PrintLine($"{FormatTimeOfDay(at)}  {call.Printer.Names.Format(comment.Author)}: {comment.Text.Trim()}");
        }

        if (investigation.ClosedAt is not null)
            printer.PrintLine(
                $"closed {investigation.ClosedAt.ToLocalTimeText()} by {call.Printer.Names.Format(investigation.ClosedBy)}: {investigation.Outcome}");
    }

    internal static async Task<int> PrintMarkdownAsync(ApiCommandContext call, string ticket)
    {
        var investigation = await InvestigationResolver.GetLatestForTicketAsync(call, ticket);
        var markdown = await call.Client.Investigations[investigation.InvestigationId.ToText()].Timeline.GetAsync(call.CancellationToken);
        foreach (var line in Encoding.UTF8.GetString(markdown).TrimEnd('\n').Split('\n'))
            call.Printer.PrintLine(line);
        return ExitCodes.Ok;
    }

    /// <summary>Returns when the run acted or was turned down, as in the exported timeline.</summary>
    private static DateTimeOffset? GetTime(SessionView session)
    {
        var steps = session.Steps.Where(step => !step.IsGenerated()).ToList();
        var firstChange = steps.Where(step => step.Effect.Action != "read").Min(step => step.StartedAt);
        var rejection = session.Approvals.SelectMany(approval => approval.Votes).LastOrDefault(vote => !vote.Approved);
        return firstChange ?? rejection?.At ?? steps.Min(step => step.StartedAt) ?? session.CompletedAt ?? session.CreatedAt;
    }

    private static void PrintSessionEntry(ApiCommandContext call, SessionView session)
    {
        // Among the steps of commands, only generated previews have an ID.
        var step = session.Steps.FirstOrDefault(s => session.RunbookId != AdHocCommand.RunbookId || s.StepId.Length == 0, StepView.Empty);
        var copies = step.LineStep is null ? [step] : session.Steps.Where(other => other.LineStep == step.LineStep);
        var hosts = string.Join(", ", copies.SelectMany(copy => copy.Hosts).Select(h => h.Host));
        var isCommand = session.RunbookId == AdHocCommand.RunbookId;
        var hasTypedTitle = isCommand || session.RunbookId == Actors.Sessions.PlannedUndo.RunbookId;
        var state = session.State switch
        {
            _ when session.Recap.Outcome is not ("" or "applied") =>
                session.Recap.Label.ToLowerInvariant() + (session.UndoneBy is { } undo ? $" by run {undo}" : ""),
            "completed" => "ok",
            var other =>
                StateNameFormatter.FormatSessionState(other) + (step.ExitCode is { } code ? $", exit code {code}" : ""),
        };
        var hostColumn = hosts.Length > 0 ? hosts + "  " : "";
        var title = hasTypedTitle ? session.Title : session.RunbookId;
        var approvers = RunRecordPrinter.FormatApprovers(session, call.Printer.Names);
        var people = call.Printer.Names.Format(session.RequestedBy) + (approvers.Length > 0 ? $", approved by {approvers}" : "");
        call.Printer.PrintLine($"{FormatTimeOfDay(GetTime(session))}  {hostColumn}{title}  {state}  ({people}, run {session.SessionId})");
        if (session.Origin.Reason.Length > 0) call.Printer.PrintLine("           reason: " + session.Origin.Reason.ToCommandSummary());
        if (isCommand) PrintOutputs(call, session);
    }

    private static void PrintOutputs(ApiCommandContext call, SessionView session)
    {
        var steps = session.Steps.Where(step => !step.IsGenerated() || step.State == "failed").ToList();
        foreach (var step in steps)
        {
            var output = session.Outputs.GetValueOrDefault(step.StepNumber.ToText(), StepOutputView.Empty);
            var printed = step.ToOutputText(output.StdoutTail).TrimEnd('\n').Split('\n');
            var lines = printed.TakeLast(MaxOutputLines).Where(l => l.Length > 0).ToList();
            var heading = step.IsGenerated() ? step.ToMention() : "$ " + step.Name;
            if (steps.Count > 1 && lines.Count > 0) call.Printer.PrintLine("           " + heading);
            foreach (var line in lines) call.Printer.PrintLine("           " + line.TrimEnd('\r'));
        }
    }

    private static string FormatTimeOfDay(DateTimeOffset? at) => at.ToLocalTimeText() is { Length: 19 } time ? time[11..] : "--:--:--";
}
