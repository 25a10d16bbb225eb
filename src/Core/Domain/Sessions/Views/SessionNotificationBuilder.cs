using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>
/// Builds the notifications that are committed with a turn's events. They follow from the state that the turn leaves, so every cause of a
/// wait is covered. Approval notifications are created by the approval grain.
/// </summary>
internal static class SessionNotificationBuilder
{
    /// <param name="before">The session before the turn, or null if the turn creates it.</param>
    /// <param name="reminderDelays">The delays of question reminders. The sender checks that the question is still open.</param>
    public static ImmutableArray<OutboxRow> BuildOutboxRows(
        Session? before, Session after, IReadOnlyList<SessionEvent> events, ImmutableArray<TimeSpan> reminderDelays)
    {
        ImmutableArray<OutboxRow> rows = [];
        var resolved = before is null ? [] : GetResolvedEventTypes(before, after);
        var seq = before?.LastSeq ?? 0;
        PolicyDecided? denial = null;
        foreach (var sessionEvent in events)
        {
            seq++;
            if (sessionEvent is PolicyDecided decided) denial = decided.Verdict == Verdict.Deny ? decided : null;
            if (sessionEvent is SessionFailed && IsAdHocRead(after.Plan))
                rows = rows.AddRange(BuildFailedReadRows(after, seq, sessionEvent, denial));
            else if (sessionEvent is EndingEvent)
                rows = rows.Add(CreateRow(sessionEvent.Type, after, seq, sessionEvent, denial: denial) with { Resolves = resolved });
            else if (sessionEvent is WorkerLost lost && !lost.IsPlannedRelease())
                rows = rows.Add(CreateRow(sessionEvent.Type, after, seq, sessionEvent));
            else if (sessionEvent is SessionPaused && after.State == SessionState.Paused && after.PausedSeq == seq)
                rows = rows.AddRange(BuildPauseRows(after, seq, sessionEvent, denial, reminderDelays));
            else if (sessionEvent is PolicyDecided { WaitUntil: not null } && IsUnattended(after))
                rows = rows.Add(CreateLockWaitRow(after, seq, sessionEvent));
            else if (sessionEvent is SessionQueued or SessionAssignmentFailed && after.Placement.Kind == PlacementKind.Seeking)
                rows = rows.Add(CreateRow(NotificationEventTypes.SessionQueued, after, seq, sessionEvent) with
                {
                    DueAt = (WindowRules.GetScheduledTime(after) ?? sessionEvent.OccurredAt) + QueuedRunExplainer.NotificationDelay,
                });
        }

        if (resolved.IsEmpty || after.Ended) return rows;
        var resolution = CreateRow(NotificationEventTypes.IncidentResolved, after, seq, events[^1]);
        return rows.Add(resolution with { Key = resolution.Key + ":resolved", Resolves = resolved });
    }

    /// <summary>Returns whether the session is paused because something went wrong, as opposed to a person's decision.</summary>
    private static bool IsPausedByFailure(Session session) =>
        session is { State: SessionState.Paused, Reason: not (null or SessionReason.Rejected or SessionReason.RolledBack) };

    /// <summary>Returns the event types that announced a wait that the turn ended. A run has one incident, and a new problem keeps it open.</summary>
    private static ImmutableArray<string> GetResolvedEventTypes(Session before, Session after)
    {
        if (after.State == SessionState.Failed || IsPausedByFailure(after)) return [];
        if (before.State != SessionState.Paused)
        {
            var hasLeftQueue = before.Placement.Kind == PlacementKind.Seeking && after.Placement.Kind != PlacementKind.Seeking;
            var hasTakenLocks = IsUnattended(after) && !before.HoldsTargets && (after.HoldsTargets || after.Ended);
            if (hasTakenLocks && after.LastAt - after.CreatedAt >= QueuedRunExplainer.NotificationDelay)
                return [NotificationEventTypes.SessionQueued];
            return hasLeftQueue && after.LastAt - before.Placement.Since >= QueuedRunExplainer.NotificationDelay
                ? [NotificationEventTypes.SessionQueued]
                : [];
        }

        if (after.State == SessionState.Paused && !IsPausedByFailure(before)) return [];
        ImmutableArray<string> types = QuestionTracker.FindOpenQuestion(before) is null
            ? [NotificationEventTypes.SessionPaused]
            : [NotificationEventTypes.QuestionAsked, NotificationEventTypes.QuestionReminder];
        return IsPausedByFailure(before) ? types.Add(NotificationEventTypes.SessionFailed) : types;
    }

    private static bool IsUnattended(Session session) =>
        session.Grant is { Scope.Runs: not null } || session.Origin is { Source: SessionSource.Schedule or SessionSource.Hook };

    // A run returns to the queue several times during one wait, so all of them share a key.
    private static OutboxRow CreateLockWaitRow(Session session, long seq, SessionEvent waiting) =>
        CreateRow(NotificationEventTypes.SessionQueued, session, seq, waiting) with
        {
            Key = $"{session.Id}:lock:{waiting.Step}:{session.Approvals.Length}",
            DueAt = waiting.OccurredAt + QueuedRunExplainer.NotificationDelay,
        };

    private static bool IsAdHocRead(SessionPlan plan) =>
        plan.RunbookId == AdHocCommand.RunbookId && plan.Steps.All(step => step.IsProvenReadOnly || step.EnforceReadOnly);

    private static IEnumerable<OutboxRow> BuildFailedReadRows(Session after, long seq, SessionEvent failed, PolicyDecided? denial)
    {
        yield return CreateRow(failed.Type, after, seq, failed, denial: denial) with { IsFailedAdHocRead = true };

        var mayHaveIncident = after.Approvals.Any(approval => !approval.Request.Automatic)
            || after.LastAt - after.CreatedAt >= QueuedRunExplainer.NotificationDelay;
        if (!mayHaveIncident) yield break;
        var resolution = CreateRow(NotificationEventTypes.IncidentResolved, after, seq, failed);
        yield return resolution with
        {
            Key = resolution.Key + ":resolved",
            Resolves = [NotificationEventTypes.ApprovalRequested, NotificationEventTypes.SessionQueued],
            IsFailedAdHocRead = true,
        };
    }

    private static IEnumerable<OutboxRow> BuildPauseRows(
        Session after, long seq, SessionEvent paused, PolicyDecided? denial, ImmutableArray<TimeSpan> reminderDelays)
    {
        var open = QuestionTracker.FindOpenQuestion(after);
        var type = open is null ? NotificationEventTypes.SessionPaused : NotificationEventTypes.QuestionAsked;
        // A run that pauses after a failure may never reach `failed`, so those who follow failures are told now.
        yield return CreateRow(type, after, seq, paused, open, denial) with
        {
            AlsoSentAs = IsPausedByFailure(after) ? NotificationEventTypes.SessionFailed : null,
        };
        if (open is null) yield break;
        var reminder = CreateRow(NotificationEventTypes.QuestionReminder, after, seq, paused, open);
        foreach (var delay in reminderDelays)
        {
            if (open.Question.TimeoutSeconds is { } seconds && delay.TotalSeconds >= seconds)
                continue;
            yield return reminder with { Key = $"{reminder.Key}:{(long)delay.TotalMilliseconds}", DueAt = paused.OccurredAt + delay };
        }
    }

    private static OutboxRow CreateRow(
        string type, Session session, long seq, SessionEvent sessionEvent, OpenQuestion? open = null, PolicyDecided? denial = null) =>
        new(type, $"{session.Id}:{seq}", SessionNotificationPayload.Build(type, session, seq, sessionEvent, open, denial));
}
