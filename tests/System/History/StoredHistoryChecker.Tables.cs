using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.SystemTests.History;

internal sealed partial class StoredHistoryChecker
{
    /// <summary>Invariant I8: every state transition has an audit row in the same transaction, and every such row has its transition.</summary>
    private void CheckTransitionsAudited(RawSessionHistory session, List<SessionEvent> events)
    {
        var transitions = new Dictionary<long, string>();
        for (var i = 0; i < events.Count; i++)
        {
            if (events[i] is not MovingEvent { To: { } to } moving) continue;
            var transaction = session.Events[i].Transaction;
            transitions[transaction] = transitions.TryGetValue(transaction, out var statePath) ? $"{statePath} > {FormatStateName(to)}" : $"{FormatStateName(moving.From)} > {FormatStateName(to)}";
        }

        var auditRows = session
            .Audit.Where(a => a.Object == $"session:{session.Id}" && a.Outcome == "ok" && a.Detail?.Contains(" > ", StringComparison.Ordinal) == true)
            .ToLookup(a => a.Transaction);
        foreach (var (transaction, statePath) in transitions)
        {
            // If two turns share a transaction, the second row starts in the state where the first ended.
            var auditedPath = auditRows[transaction]
                .Aggregate("", (all, row) => all.Length == 0 ? GetTransitionPath(row) : all + GetTransitionPath(row)[GetTransitionPath(row).IndexOf(" > ", StringComparison.Ordinal)..]);
            if (auditedPath != statePath)
                ReportViolation("I8", $"{statePath}: the audit of that transaction says {(auditedPath.Length == 0 ? "nothing" : auditedPath)}");
        }

        foreach (var row in auditRows.Where(g => !transitions.ContainsKey(g.Key)).SelectMany(g => g))
            ReportViolation("I8", $"audit row {row.Id} tells of {row.Detail}, but its transaction moved nothing");
        var transactions = session.Events.Select(e => e.Transaction).ToHashSet();
        foreach (
            var row in session.Audit.Where(a =>
                a.Object == $"session:{session.Id}" && a is { Outcome: "ok", Action: "session.create" or "session.cancel" }
            )
        )
            if (!transactions.Contains(row.Transaction))
                ReportViolation("I8", $"audit row {row.Id} ({row.Action}) stands without its events");
    }

    /// <summary>Invariant I8: opening and resolving an approval task each have an audit row.</summary>
    private void CheckApprovalsAudited(RawSessionHistory session)
    {
        foreach (var task in session.Approvals)
        {
            var rows = session.Audit.Where(a => a.Object == task.Id && a.Outcome == "ok").Select(a => a.Action).ToHashSet();
            if (!rows.Contains("approval.request"))
                ReportViolation("I8", $"{task.Id} was opened without an audit row");
            if (!task.Undecided && !rows.Contains(task.State == "expired" ? "approval.expire" : "approval.decide"))
                ReportViolation("I8", $"{task.Id} is {task.State} without an audit row");
        }
    }

    private Session? ReplayOrReportViolation(RawSessionHistory session, List<SessionEvent> events)
    {
        try
        {
            return ReplayEvents(SessionFold.CreateInitialState(session.Id, session.Tenant, session.Plan, (SessionCreated)events[0]), events);
        }
        catch (Exception e) when (e is InvalidOperationException or NullReferenceException or ArgumentException or KeyNotFoundException)
        {
            ReportViolation("tables", $"its events cannot be replayed: {e.Message}");
            return null;
        }
    }

    private static Session ReplayEvents(Session initialState, IEnumerable<SessionEvent> events) =>
        events.Skip(1).Aggregate(initialState, SessionFold.ApplyEvent);

    /// <summary>Checks that the read tables match a replay of the events.</summary>
    private void CheckReadTables(RawSessionHistory session, Session replayed)
    {
        var (row, view) = (session.Row, SessionViewBuilder.BuildSessionView(replayed));
        CheckColumnMatches("state", row.State, WireNames<SessionState>.GetName(view.State));
        CheckColumnMatches("reason", row.Reason, WireNames<SessionReason>.GetName(view.Reason));
        CheckColumnMatches("worker_id", row.WorkerId, view.WorkerId?.Value);
        CheckColumnMatches("transport_channel", row.TransportChannel, WireNames<TransportChannel>.GetName(view.TransportChannel));
        CheckColumnMatches("current_step", row.CurrentStep, view.CurrentStep);
        CheckColumnMatches("assignment_retry_count", row.AssignmentRetryCount, view.AssignmentRetryCount);
        CheckColumnMatches("started_at", row.StartedAt, view.StartedAt);
        CheckColumnMatches("completed_at", row.CompletedAt, view.CompletedAt);
        CheckColumnMatches("number of steps", session.Steps.Length, view.Steps.Length);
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
            CheckColumnMatches($"step {step.StepNumber}", stored, expected);
        }

        CheckAssignmentRows(session, replayed);
        foreach (var approval in view.Approvals) CheckApprovalTaskRow(session, replayed, approval);
    }

    private void CheckAssignmentRows(RawSessionHistory session, Session replayed)
    {
        var placement = replayed.Placement;
        CheckColumnMatches("number of assignments", session.Assignments.Length, replayed.Fence);
        foreach (var row in session.Assignments)
        {
            var isCurrent = placement.HasWorker && placement.Assignment!.Value.Value == row.Id;
            var isOpen = row.Status is "assigned" or "acked" or "active";
            if (isOpen != isCurrent) ReportViolation("tables", $"assignment {row.Id} is {row.Status}, by the events it is {(isCurrent ? "held" : "over")}");
            if (isCurrent) CheckColumnMatches($"worker of {row.Id}", row.WorkerId, placement.Worker?.Value);
        }
    }

    private void CheckApprovalTaskRow(RawSessionHistory session, Session replayed, ApprovalView approval)
    {
        var task = session.Approvals.FirstOrDefault(t => t.Id == approval.ApprovalId.Value);
        if (task is null)
        {
            // The server may have died before it created the task. A later turn then voids the approval or creates the task.
            if (approval.State is ApprovalState.Approved or ApprovalState.Rejected)
                ReportViolation("tables", $"{approval.ApprovalId} was decided, and there is no such task");
            return;
        }

        if (task.Digest != approval.Digest) ReportViolation("I2", $"{task.Id} asks for {task.Digest}, the session waits for {approval.Digest}");
        if (approval.State is ApprovalState.Approved or ApprovalState.Rejected && task.State != WireNames<ApprovalState>.GetName(approval.State))
            ReportViolation("tables", $"{task.Id} is {task.State}, the session took it for {approval.State}");
        if (replayed.Ended && task.Undecided) ReportViolation(PendingCleanupRule, $"{task.Id} is still open");
    }

    private void CheckColumnMatches<T>(string column, T stored, T replayed)
    {
        if (!EqualityComparer<T>.Default.Equals(stored, replayed))
            ReportViolation("tables", $"{column} is {stored?.ToString() ?? "null"}, a replay gives {replayed?.ToString() ?? "null"}");
    }

    private static string FormatStateName(SessionState? state) => state is { } s ? JsonNamingPolicy.SnakeCaseLower.ConvertName(s.ToString()) : "none";

    // The text after the semicolon names the worker that was assigned the session.
    private static string GetTransitionPath(AuditRow row) => row.Detail!.Split(';')[0];
}
