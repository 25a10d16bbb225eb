using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.SystemTests.History;

internal sealed partial class HistoryChecker
{
    /// <summary>Invariant I8: every state transition has an audit row in the same transaction, and every such row has its transition.</summary>
    private void MovesAreAudited(StoredSession session, List<SessionEvent> events)
    {
        var moved = new Dictionary<long, string>();
        for (var at = 0; at < events.Count; at++)
        {
            if (events[at] is not MovingEvent { To: { } to } moving) continue;
            var transaction = session.Events[at].Transaction;
            moved[transaction] = moved.TryGetValue(transaction, out var way) ? $"{way} > {Name(to)}" : $"{Name(moving.From)} > {Name(to)}";
        }

        var told = session
            .Audit.Where(a => a.Object == $"session:{session.Id}" && a.Outcome == "ok" && a.Detail?.Contains(" > ", StringComparison.Ordinal) == true)
            .ToLookup(a => a.Transaction);
        foreach (var (transaction, way) in moved)
        {
            // If two turns share a transaction, the second row starts in the state where the first ended.
            var said = told[transaction]
                .Aggregate("", (all, row) => all.Length == 0 ? Way(row) : all + Way(row)[Way(row).IndexOf(" > ", StringComparison.Ordinal)..]);
            if (said != way)
                Violated("I8", $"{way}: the audit of that transaction says {(said.Length == 0 ? "nothing" : said)}");
        }

        foreach (var row in told.Where(g => !moved.ContainsKey(g.Key)).SelectMany(g => g))
            Violated("I8", $"audit row {row.Id} tells of {row.Detail}, but its transaction moved nothing");
        var transactions = session.Events.Select(e => e.Transaction).ToHashSet();
        foreach (
            var row in session.Audit.Where(a =>
                a.Object == $"session:{session.Id}" && a is { Outcome: "ok", Action: "session.create" or "session.cancel" }
            )
        )
            if (!transactions.Contains(row.Transaction))
                Violated("I8", $"audit row {row.Id} ({row.Action}) stands without its events");
    }

    /// <summary>Invariant I8: opening and resolving an approval task each have an audit row.</summary>
    private void ApprovalsAreAudited(StoredSession session)
    {
        foreach (var task in session.Approvals)
        {
            var rows = session.Audit.Where(a => a.Object == task.Id && a.Outcome == "ok").Select(a => a.Action).ToHashSet();
            if (!rows.Contains("approval.request"))
                Violated("I8", $"{task.Id} was opened without an audit row");
            if (!task.Undecided && !rows.Contains(task.State == "expired" ? "approval.expire" : "approval.decide"))
                Violated("I8", $"{task.Id} is {task.State} without an audit row");
        }
    }

    private Session? Replay(StoredSession session, List<SessionEvent> events)
    {
        try
        {
            return Replayed(SessionFold.CreateInitialState(session.Id, session.Tenant, session.Plan, (SessionCreated)events[0]), events);
        }
        catch (Exception e) when (e is InvalidOperationException or NullReferenceException or ArgumentException or KeyNotFoundException)
        {
            Violated("tables", $"its events cannot be replayed: {e.Message}");
            return null;
        }
    }

    private static Session Replayed(Session begun, IEnumerable<SessionEvent> events) => events.Skip(1).Aggregate(begun, SessionFold.ApplyEvent);

    /// <summary>Checks that the read tables match a replay of the events.</summary>
    private void Tables(StoredSession session, Session replayed)
    {
        var (row, view) = (session.Row, SessionViewBuilder.BuildSessionView(replayed));
        Same("state", row.State, WireNames<SessionState>.GetName(view.State));
        Same("reason", row.Reason, WireNames<SessionReason>.GetName(view.Reason));
        Same("worker_id", row.WorkerId, view.WorkerId?.Value);
        Same("transport_channel", row.TransportChannel, WireNames<TransportChannel>.GetName(view.TransportChannel));
        Same("current_step", row.CurrentStep, view.CurrentStep);
        Same("assignment_retry_count", row.AssignmentRetryCount, view.AssignmentRetryCount);
        Same("started_at", row.StartedAt, view.StartedAt);
        Same("completed_at", row.CompletedAt, view.CompletedAt);
        Same("number of steps", session.Steps.Length, view.Steps.Length);
        foreach (var (stored, step) in session.Steps.Zip(view.Steps))
        {
            var expected = new StepColumns(
                step.StepNumber,
                WireNames<StepState>.GetName(step.State),
                WireNames<StepReason>.GetName(step.Reason),
                WireNames<StepOutcome>.GetName(step.Outcome),
                step.Attempt,
                step.ExitCode,
                step.ExecutionMs,
                step.StartedAt,
                step.CompletedAt
            );
            Same($"step {step.StepNumber}", stored, expected);
        }

        Assignments(session, replayed);
        foreach (var approval in view.Approvals) Task(session, replayed, approval);
    }

    private void Assignments(StoredSession session, Session replayed)
    {
        var placement = replayed.Placement;
        Same("number of assignments", session.Assignments.Length, replayed.Fence);
        foreach (var row in session.Assignments)
        {
            var current = placement.HasWorker && placement.Assignment!.Value.Value == row.Id;
            var open = row.Status is "assigned" or "acked" or "active";
            if (open != current) Violated("tables", $"assignment {row.Id} is {row.Status}, by the events it is {(current ? "held" : "over")}");
            if (current) Same($"worker of {row.Id}", row.WorkerId, placement.Worker?.Value);
        }
    }

    private void Task(StoredSession session, Session replayed, ApprovalView approval)
    {
        var task = session.Approvals.FirstOrDefault(t => t.Id == approval.ApprovalId.Value);
        if (task is null)
        {
            // The server may have died before it created the task. A later turn then voids the approval or creates the task.
            if (approval.State is ApprovalState.Approved or ApprovalState.Rejected)
                Violated("tables", $"{approval.ApprovalId} was decided, and there is no such task");
            return;
        }

        if (task.Digest != approval.Digest) Violated("I2", $"{task.Id} asks for {task.Digest}, the session waits for {approval.Digest}");
        if (approval.State is ApprovalState.Approved or ApprovalState.Rejected && task.State != WireNames<ApprovalState>.GetName(approval.State))
            Violated("tables", $"{task.Id} is {task.State}, the session took it for {approval.State}");
        if (replayed.Ended && task.Undecided) Violated(Left, $"{task.Id} is still open");
    }

    private void Same<T>(string column, T stored, T replayed)
    {
        if (!EqualityComparer<T>.Default.Equals(stored, replayed))
            Violated("tables", $"{column} is {stored?.ToString() ?? "null"}, a replay gives {replayed?.ToString() ?? "null"}");
    }

    private static string Name(SessionState? state) => state is { } s ? JsonNamingPolicy.SnakeCaseLower.ConvertName(s.ToString()) : "none";

    // The text after the semicolon names the worker that was assigned the session.
    private static string Way(AuditRow row) => row.Detail!.Split(';')[0];
}
