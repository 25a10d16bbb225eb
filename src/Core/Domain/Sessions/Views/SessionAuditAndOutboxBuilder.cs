using System.Buffers;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the outbox and audit rows that are committed with a turn's events.</summary>
internal static class SessionAuditAndOutboxBuilder
{
    private const int MaxListedSteps = 20;

    /// <summary>
    /// Builds the turn's notifications. They contain IDs, the title and a link, never command text or output. Approval notifications are
    /// created by the approval grain.
    /// </summary>
    /// <param name="after">The session after the turn.</param>
    /// <param name="firstSeq">The sequence number of the turn's first event.</param>
    /// <param name="reminderDelays">The delays of question reminders. The sender checks that the question is still open.</param>
    public static ImmutableArray<OutboxRow> BuildOutboxRows(
        Session after, long firstSeq, IReadOnlyList<SessionEvent> events, ImmutableArray<TimeSpan> reminderDelays)
    {
        ImmutableArray<OutboxRow> rows = [];
        for (var index = 0; index < events.Count; index++)
        {
            if (events[index] is SessionFailed or SessionCompleted or SessionCancelled
                || (events[index] is WorkerLost lost && !lost.IsPlannedRelease()))
                rows = rows.Add(new(events[index].Type, $"{after.Id}:{firstSeq + index}", BuildPayloadJson(after, firstSeq + index, events[index])));
            else if (events[index] is SessionPaused && SessionMachine.FindOpenQuestion(after) is { } open)
                rows = rows.AddRange(BuildQuestionRows(after, firstSeq + index, events[index], open, reminderDelays));
        }

        return rows;
    }

    private static IEnumerable<OutboxRow> BuildQuestionRows(
        Session after, long seq, SessionEvent paused, OpenQuestion open, ImmutableArray<TimeSpan> reminderDelays)
    {
        yield return new(NotificationEventTypes.QuestionAsked, $"{after.Id}:{seq}",
            BuildPayloadJson(after, seq, paused, NotificationEventTypes.QuestionAsked, open));
        var reminderPayload = BuildPayloadJson(after, seq, paused, NotificationEventTypes.QuestionReminder, open);
        foreach (var delay in reminderDelays)
        {
            if (open.Question.TimeoutSeconds is { } seconds && delay.TotalSeconds >= seconds)
                continue;
            yield return new(NotificationEventTypes.QuestionReminder, $"{after.Id}:{seq}:{(long)delay.TotalMilliseconds}",
                reminderPayload)
            { DueAt = paused.OccurredAt + delay };
        }
    }

    /// <summary>Builds the turn's audit entries: one if the state changed (invariant I8), and one for each worker assignment.</summary>
    /// <param name="action">The action that a user requested, or null if the turn was not caused by a user.</param>
    public static ImmutableArray<AuditEntry> BuildAuditEntries(
        Session after, string actor, DateTimeOffset now, string? traceId, string? action, IReadOnlyList<SessionEvent> events, string? ip = null)
    {
        StringBuilder? transitions = null;
        foreach (var sessionEvent in events)
        {
            if (sessionEvent is SessionAssigned) action ??= sessionEvent.Type;
            if (sessionEvent is not MovingEvent { To: { } newState } transition)
                continue;
            action ??= transition.Type;
            transitions ??= new StringBuilder(transition.From?.ToWireName() ?? "none");
            transitions.Append(" > ").Append(newState.ToWireName());
        }

        if (action is null) return [];
        var rows = ImmutableArray.Create(
            new AuditEntry(now, actor, after.Tenant, action, FormatAuditObject(after.Id), "ok", ip, traceId, transitions?.ToString()));
        foreach (var assigned in events.OfType<SessionAssigned>())
        {
            var worker = $"worker {assigned.WorkerId}";
            // Audit queries find a worker's sessions by this action, so always write an entry with it.
            rows = action == assigned.Type
                ? [rows[0] with { Detail = transitions is null ? worker : $"{transitions}; {worker}" }]
                : rows.Add(new(now, assigned.CausedBy, after.Tenant, assigned.Type, FormatAuditObject(after.Id), "ok", null, traceId, worker));
        }

        return rows;
    }

    /// <summary>Creates the audit entry for a refused action.</summary>
    public static AuditEntry CreateRefusalAuditEntry(
        SessionId session,
        TenantId tenant,
        string actor,
        DateTimeOffset now,
        string? traceId,
        string action,
        string code,
        string? detail,
        string? ip = null
    ) => new(now, actor, tenant, action, FormatAuditObject(session), code, ip, traceId, detail);

    /// <summary>Returns the audit action name of an operator's command.</summary>
    public static string GetAuditAction(SessionCommand command) => command switch
    {
        CreateSession => "session.create",
        DecideStep { Approved: true } => "session.approve",
        DecideStep => "session.reject",
        GiveDirective directive => "session.directive." + directive.Directive.ToWireName(),
        PauseSession => "session.pause",
        AnswerStep => "session.answer",
        CancelSession => "session.cancel",
        RollBackSession => "session.rollback",
        _ => "session.command",
    };

    private static string FormatAuditObject(SessionId session) => $"session:{session}";

    private static string BuildPayloadJson(Session session, long seq, SessionEvent sessionEvent, string? type = null, OpenQuestion? open = null)
    {
        var buffer = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("event", type ?? sessionEvent.Type);
            json.WriteNumber("event_id", seq);
            json.WriteNumber("session_id", session.Id.Value);
            json.WriteString("tenant_id", session.Tenant.Value);
            json.WriteString("ticket_id", session.TicketId);
            json.WriteString("runbook_id", session.Plan.RunbookId);
            json.WriteString("title", session.Plan.Title);
            json.WriteString("environment", session.Plan.Environment.ToWireName());
            json.WriteString("state", session.State.ToWireName());
            if (session.Reason is { } reason)
                json.WriteString("reason", reason.ToWireName());
            if (sessionEvent is WorkerLost lost)
                json.WriteString("worker_id", lost.WorkerId.Value);
            if ((open?.Step.Number ?? sessionEvent.Step) is { } step)
                json.WriteNumber("step_number", step);
            if (open is not null)
            {
                json.WriteString("step", open.Step.Name);
                json.WriteNumber("question_id", seq);
                if (open.Question.By is { } role) json.WriteString("answered_by", role);
                if (open.Question.TimeoutSeconds is { } seconds)
                    json.WriteString("expires_at", WireTimeFormatter.FormatTimestamp(sessionEvent.OccurredAt.AddSeconds(seconds)));
            }

            if (sessionEvent is SessionFailed or SessionCompleted or SessionCancelled) WriteStepOutcomes(json, session);
            session.Origin?.Alert.WriteTo(json);
            json.WriteString("at", WireTimeFormatter.FormatTimestamp(sessionEvent.OccurredAt));
            json.WriteString("link", $"/executions/{session.Id}" + (open is null ? "" : $"?step={open.Step.Number}&question={seq}"));
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
    /// <summary>Writes the failed and rolled-back steps, with only their names and codes.</summary>
    private static void WriteStepOutcomes(Utf8JsonWriter json, Session session)
    {
        WriteStepList(json, session, "failed_steps", s => s.State == StepState.Failed, s => (s.Reason, s.ExitCode));
        WriteStepList(json, session, "rolled_back_steps", s => s.State == StepState.RolledBack, _ => default);
        WriteStepList(json, session, "rollback_failed_steps", s => s.RollbackState == StepState.Failed, s => (null, s.RollbackExitCode));
    }

    private static void WriteStepList(
        Utf8JsonWriter json,
        Session session,
        string name,
        Func<StepProgress, bool> predicate,
        Func<StepProgress, (StepReason? Reason, int? ExitCode)> getFailure
    )
    {
        var steps = session.Steps.Where(predicate).Take(MaxListedSteps).ToList();
        if (steps.Count == 0) return;
        json.WriteStartArray(name);
        foreach (var step in steps)
        {
            var (reason, code) = getFailure(step);
            json.WriteStartObject();
            json.WriteNumber("step_number", step.Number);
            json.WriteString("name", session.Plan.Steps[step.Number - 1].Name);
            if (reason is { } stepReason) json.WriteString("reason", stepReason.ToWireName());
            if (code is { } exitCode) json.WriteNumber("exit_code", exitCode);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
