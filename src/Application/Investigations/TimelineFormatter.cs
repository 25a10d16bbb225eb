using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Comments;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Formats a timeline: a table with one line for each event, and then the details of each run.</summary>
internal sealed class TimelineFormatter(Func<string, string> getName)
{
    private const int MaxCodeLength = 8000;

    private readonly MarkdownBuilder _page = new();
    private readonly TimelineEventBuilder _events = new(getName);

    public void AddHeader(TicketRecord ticket, DateTimeOffset now, int omittedCount, bool isCut)
    {
        _page.AddBlock($"# Timeline of {MarkdownBuilder.Escape(ticket.TicketId)}");
        var environment = ticket.Investigation is { } investigation ? InvestigationService.GetEnvironment(investigation).ToWireName() : "all";
        List<string> facts = [$"- Environment: {environment}", $"- Exported at {FormatTime(now)}. All times are in UTC."];
        if (omittedCount > 0)
            facts.Add($"- Private or restricted runs that are left out: {omittedCount}");
        if (isCut)
            facts.Add($"- Only the newest {TimelineWriter.MaxRuns} runs are listed.");
        _page.AddBlock(facts);
    }

    public void AddEvents(Investigation? investigation, IEnumerable<TimelineEntry> entries, IEnumerable<RunComment> comments)
    {
        List<TimelineEvent> events = [.. entries.SelectMany(_events.ListEvents), .. comments.Select(FormatComment)];
        if (investigation is not null)
            events.Insert(0, CreateRemark(investigation.OpenedAt, "Investigation opened", investigation.OpenedBy, investigation.Reason));
        if (investigation is { ClosedBy: { } closer, ClosedAt: { } closedAt })
            events.Add(CreateRemark(closedAt, "Investigation closed", closer, investigation.Outcome));
        var rows = events.OrderBy(e => e.At).Select(e => $"| {FormatTime(e.At)} | {e.What} | {e.Who} | {e.ApprovedBy} | {e.Why} | {e.Result} |");
        _page.AddBlock(["| Time | What | Who | Approved by | Why | Result |", "|---|---|---|---|---|---|", .. rows]);
    }

    public void AddDetails(TimelineEntry entry)
    {
        _page.AddBlock($"## Run {entry.Run.SessionId}");
        if (entry.IsWithheld)
            _page.AddBlock(PrivateDiffFilter.Notice);
        else
            AddContent(entry);
        if (ListFacts(entry).ToList() is [_, ..] facts)
            _page.AddBlock(facts);
    }

    public override string ToString() => _page.ToString();

    private static string FormatCommand(string command) => FileEditCommand.Parse(command)?.FormatForPeople() ?? command;

    private static string FormatNote(string? note) => string.IsNullOrWhiteSpace(note) ? "" : $": {MarkdownBuilder.Escape(note)}";

    private static string FormatTime(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private TimelineEvent CreateRemark(DateTimeOffset at, string what, string person, string? reason) =>
        new(at, what) { Who = _events.FormatName(person), Why = MarkdownBuilder.Escape(reason ?? "") };

    private TimelineEvent FormatComment(RunComment comment) =>
        new(comment.CreatedAt, $"Comment: “{MarkdownBuilder.Escape(comment.Text!)}”") { Who = _events.FormatName(comment.Author) };

    private void AddContent(TimelineEntry entry)
    {
        var run = entry.Run;
        var commands = RunDescriber.ListCommands(run);
        if (commands.Count > 0)
            _page.AddCode("sh", RunDescriber.Shorten(string.Join('\n', commands.Select(FormatCommand)), MaxCodeLength));
        else if (run.RunbookId != PlannedUndo.RunbookId)
            _page.AddBlock($"Runbook {MarkdownBuilder.Escape(run.RunbookId)}, version {run.RunbookVersion}");
        if (!entry.Diffs.IsEmpty)
            _page.AddCode("diff", RunDescriber.Shorten(string.Join('\n', entry.Diffs), MaxCodeLength));
        foreach (var output in entry.Outputs)
        {
            if (output.Source.Length > 0)
                _page.AddBlock($"Output of {MarkdownBuilder.Escape(output.Source)}:");
            _page.AddCode("text", output.Text);
        }

        if (entry.HasMoreOutput)
            _page.AddBlock(entry.Outputs.IsEmpty ? "The output is shown only in Cavra." : "The full output is in Cavra.");
    }

    private IEnumerable<string> ListFacts(TimelineEntry entry)
    {
        var run = entry.Run;
        var votes = run.Approvals.SelectMany(approval => approval.Votes).ToList();
        if (votes.Count > 0)
            yield return $"- Requested at {FormatTime(run.CreatedAt)}";
        foreach (var vote in votes)
        {
            var decision = vote.Approved ? "Approved" : "Rejected";
            yield return $"- {decision} by {_events.FormatVoter(vote)} at {FormatTime(vote.At)}{FormatNote(vote.Notes)}";
        }

        if (run.Grant is { } grant)
            yield return $"- Approved in advance under {grant.GrantId}";

        // The cause's detail is the command's output, and its heading can quote a command.
        var mayQuoteSecret = entry is { IsWithheld: true, Run.RunbookId: AdHocCommand.RunbookId or PlannedUndo.RunbookId };
        if (run.Recap is { Cause: { } cause, Outcome: not RunOutcome.Rejected } && !mayQuoteSecret)
            yield return $"- Cause: {MarkdownBuilder.Escape(cause.Heading)}";
        if (run.Recap is { Outcome: RunOutcome.PartlyApplied or RunOutcome.PartlyUndone, Result: { } result })
            yield return $"- Result: {MarkdownBuilder.Escape(result)}";
    }
}
