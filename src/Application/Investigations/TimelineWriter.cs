using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Investigations;

/// <summary>
/// Writes a ticket's timeline as Markdown. A postmortem has more readers than its author, so the timeline omits private runs and
/// edits even for someone who may see them. Its only outputs are diffs and excerpts of plain reads.
/// </summary>
public sealed class TimelineWriter(
    InvestigationRunFinder finder, ISessionReader sessions, ISessionCommentStore comments, IApprovalReader approvals, RunAuthorizer access,
    UndoHistoryReader undos, IPersonNames names, TimeProvider time)
{
    /// <summary>The maximum number of runs in a timeline. Each is loaded in full.</summary>
    public const int MaxRuns = 1000;

    private const int MaxApprovals = 20;

    private readonly PrivateEditReader _privateEdits = new(sessions);

    public async Task<string> BuildMarkdownAsync(Actor actor, TicketRecord ticket, CancellationToken cancellationToken)
    {
        var tenant = actor.Tenant;
        var now = time.GetUtcNow();
        var filter = await finder.CreateFilterAsync(tenant, ticket, cancellationToken) with { Until = now, Limit = MaxRuns };
        var page = await finder.ListAsync(actor, filter, cancellationToken);
        var permissions = await access.LoadAsync(tenant, page.Items.Select(run => run.SessionId), cancellationToken);
        var shown = page.Items.RemoveAll(run => permissions.IsPrivate(run.SessionId));
        var omittedCount = page.Items.Length - shown.Length + await access.CountHiddenAsync(actor, sessions, filter, cancellationToken);

        var formatter = new TimelineFormatter(person => PersonNameFormatter.Format(person, names.GetNames(tenant).GetValueOrDefault(person)));
        formatter.AddHeader(ticket, now, omittedCount, isCut: page.NextCursor is not null);
        var notes = ticket.Investigation is { } investigation
            ? (await comments.ListCommentsAsync(tenant, investigation.InvestigationId, RunComment.MaxPerSession, null, cancellationToken)).Items
            : [];
        var outputs = new TimelineOutputReader(sessions);
        var entries = new List<TimelineEntry>();
        foreach (var listed in Enumerable.Reverse(shown))
            entries.Add(await LoadEntryAsync(listed, outputs, cancellationToken));

        formatter.AddEvents(ticket.Investigation, entries, notes.Where(note => note.Text is not null));
        foreach (var entry in entries.OrderBy(entry => TimelineEventBuilder.GetTime(entry.Run)))
            formatter.AddDetails(entry);
        return formatter.ToString();
    }

    private async Task<ImmutableArray<SessionId>> ListUndoneRunsAsync(SessionView undo, CancellationToken cancellationToken)
    {
        var steps = (await undos.LoadAsync(undo.TenantId, [undo.SessionId], cancellationToken)).SelectMany(run => run.Plan.Steps);
        return [.. steps.SelectMany(step => UndoneSteps.ListForStep(step)).Select(undone => undone.Run).Distinct()];
    }

    private async Task<TimelineEntry> LoadEntryAsync(SessionView listed, TimelineOutputReader outputs, CancellationToken cancellationToken)
    {
        var tenant = listed.TenantId;
        var run = await sessions.GetViewAtEventAsync(tenant, listed.SessionId, listed.LastEventSeq, cancellationToken);

        // Without the events, nothing shows whether the run's files are public.
        if (run is null)
            return new(listed) { IsWithheld = true };

        var entry = new TimelineEntry(await undos.MarkIfUndoneAsync(run, cancellationToken));
        if (run.RunbookId == PlannedUndo.RunbookId)
            entry = entry with { UndoneRuns = await ListUndoneRunsAsync(run, cancellationToken) };
        if (run.Steps.All(step => step.Effect?.Action == EffectAction.Read))
            return await outputs.AddOutputsAsync(entry, cancellationToken);

        var privateSteps = await _privateEdits.ListStepsAsync(tenant, run.SessionId, approval: null, cancellationToken);
        if (privateSteps is not { IsEmpty: true } || RunDescriber.ListCommands(run).Exists(PrivateDiffFilter.IsPrivateEdit))
            return entry with { IsWithheld = true };

        var requests = await approvals.ListInboxAsync(tenant, new("all", run.SessionId), MaxApprovals, null, cancellationToken);
        var previews = requests.Items.OrderBy(request => request.RequestedAt).SelectMany(request => request.Findings?.Previews ?? []);
        return entry with { Diffs = [.. previews.Select(preview => preview.Output).Where(diff => diff.Length > 0).Distinct(StringComparer.Ordinal)] };
    }
}
