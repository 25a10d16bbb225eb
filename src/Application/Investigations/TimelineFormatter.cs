using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Approvals;
using Cavra.Actors.Comments;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>A run in a timeline.</summary>
internal sealed record TimelineEntry(SessionView Run)
{
    /// <summary>Whether the commands and diffs may have lines of a private file.</summary>
    public bool IsWithheld { get; init; }

    /// <summary>For an undo, the runs whose changes it reverses.</summary>
    public ImmutableArray<SessionId> UndoneRuns { get; init; } = [];

    /// <summary>The previews that approvers saw.</summary>
    public ImmutableArray<string> Diffs { get; init; } = [];
}

/// <summary>Formats the parts of a timeline, in the order in which they are added.</summary>
internal sealed class TimelineFormatter(Func<string, string> getName)
{
    private const int MaxCodeLength = 8000;

    private readonly MarkdownBuilder _page = new();

    public void AddHeader(Investigation investigation, DateTimeOffset now, int omittedCount, bool isCut)
    {
        _page.AddBlock($"# Timeline of {MarkdownBuilder.Escape(investigation.TicketId)}");
        List<string> facts =
        [
            $"- Environment: {InvestigationService.GetEnvironment(investigation).ToWireName()}",
            $"- Opened by {FormatName(investigation.OpenedBy)} at {FormatTime(investigation.OpenedAt)}{FormatNote(investigation.Reason)}",
        ];
        if (investigation is { ClosedBy: { } closer, ClosedAt: { } closedAt })
            facts.Add($"- Closed by {FormatName(closer)} at {FormatTime(closedAt)}{FormatNote(investigation.Outcome)}");
        facts.Add($"- Exported at {FormatTime(now)}. All times are in UTC.");
        if (omittedCount > 0)
            facts.Add($"- Private or restricted runs that are left out: {omittedCount}");
        if (isCut)
            facts.Add($"- Only the newest {TimelineWriter.MaxRuns} runs are listed.");
        _page.AddBlock(facts);
    }

    public void AddComment(RunComment comment)
    {
        _page.AddBlock($"## {FormatTime(comment.CreatedAt)} {FormatName(comment.Author)} commented");
        _page.AddBlock($"> “{MarkdownBuilder.Escape(comment.Text!)}”");
    }

    public void AddRun(TimelineEntry entry)
    {
        var run = entry.Run;
        var targets = RunDescriber.FormatTargets(run);
        if (targets.Length > 0)
            targets = $" on {MarkdownBuilder.Escape(targets)}";
        _page.AddBlock($"## {FormatTime(run.CreatedAt)} {FormatName(run.RequestedBy)} {DescribeAction(run)}{targets} (run {run.SessionId})");
        if (entry.IsWithheld)
            _page.AddBlock(PrivateDiffFilter.Notice);
        else
            AddContent(entry);
        _page.AddBlock(ListFacts(entry));
    }

    public override string ToString() => _page.ToString();

    private static string DescribeAction(SessionView run)
    {
        if (run.RunbookId == PlannedUndo.RunbookId)
            return "requested an undo";
        if (run.RunbookId != AdHocCommand.RunbookId)
            return $"started {MarkdownBuilder.Escape(run.RunbookId)}";
        return RunDescriber.GetKind(run) == "change" ? "requested a change" : "ran a command";
    }

    private static string FormatOutcome(SessionView run)
    {
        var recap = run.Recap ?? new();
        var text = recap.Label ?? run.State.ToWireName().Replace('_', ' ');
        if (run.CompletedAt is { } endedAt)
            text += $" (ended {FormatTime(endedAt)})";

        // The cause's detail is the command's output.
        if (recap is { Cause: { } cause, Outcome: not RunOutcome.Rejected } && run.RunbookId != AdHocCommand.RunbookId)
            text += $". {cause.Heading}";
        return MarkdownBuilder.Escape($"{text}. {recap.Result}");
    }

    private static string FormatCommand(string command) => FileEditCommand.Parse(command)?.FormatForPeople() ?? command;

    private static string FormatNote(string? note) => string.IsNullOrWhiteSpace(note) ? "" : $": {MarkdownBuilder.Escape(note)}";

    private static string FormatTime(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private void AddContent(TimelineEntry entry)
    {
        var commands = RunDescriber.ListCommands(entry.Run);
        if (commands.Count > 0)
            _page.AddCode("", RunDescriber.Shorten(string.Join('\n', commands.Select(FormatCommand)), MaxCodeLength));
        else
            _page.AddBlock($"Title: {MarkdownBuilder.Escape(entry.Run.Title ?? entry.Run.RunbookId)}");
        if (!entry.Diffs.IsEmpty)
            _page.AddCode("diff", RunDescriber.Shorten(string.Join('\n', entry.Diffs), MaxCodeLength));
    }

    private IEnumerable<string> ListFacts(TimelineEntry entry)
    {
        var run = entry.Run;
        if (run.Origin?.Reason is { Length: > 0 } reason)
            yield return $"- Reason{FormatNote(reason)}";
        if (!entry.UndoneRuns.IsEmpty)
            yield return $"- Undoes run {string.Join(", ", entry.UndoneRuns)}";
        if (run.BreakGlass is { } breakGlass)
            yield return $"- Under break-glass {MarkdownBuilder.Escape(breakGlass)}";
        foreach (var vote in run.Approvals.SelectMany(approval => approval.Votes))
        {
            var decision = vote.Approved ? "Approved" : "Rejected";
            yield return $"- {decision} by {FormatVoter(vote)} at {FormatTime(vote.At)}{FormatNote(vote.Notes)}";
        }

        if (run.Grant is { } grant)
            yield return $"- Approved in advance by {string.Join(", ", grant.Votes.Select(FormatVoter))} ({grant.GrantId})";
        yield return $"- Outcome: {FormatOutcome(run)}";
    }

    private string FormatVoter(ApprovalVote vote) => FormatName(vote.By) + ApprovalAuthorityFormatter.FormatBasisSuffix(vote);

    private string FormatName(string person) => MarkdownBuilder.Escape(getName(person));
}
