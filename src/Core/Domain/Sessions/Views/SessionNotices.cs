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
internal static class SessionNotices
{
    private const int MostSteps = 20;

    /// <summary>
    /// Builds the turn's notifications. They contain IDs, the title and a link, never command text or output. Approval notifications are
    /// created by the approval grain.
    /// </summary>
    /// <param name="after">The session after the turn.</param>
    /// <param name="firstSeq">The sequence number of the turn's first event.</param>
    /// <param name="reminders">The delays of question reminders. The sender checks that the question is still open.</param>
    public static ImmutableArray<OutboxRow> Outbox(
        Session after, long firstSeq, IReadOnlyList<SessionEvent> events, ImmutableArray<TimeSpan> reminders)
    {
        ImmutableArray<OutboxRow> rows = [];
        for (var at = 0; at < events.Count; at++)
        {
            if (events[at] is SessionFailed or SessionCompleted or SessionCancelled || (events[at] is WorkerLost lost && !lost.IsPlanned()))
                rows = rows.Add(new(events[at].Type, $"{after.Id}:{firstSeq + at}", Payload(after, firstSeq + at, events[at])));
            else if (events[at] is SessionPaused && SessionMachine.OpenQuestion(after) is { } open)
                rows = rows.AddRange(Questions(after, firstSeq + at, events[at], open, reminders));
        }

        return rows;
    }

    private static IEnumerable<OutboxRow> Questions(
        Session after, long seq, SessionEvent paused, OpenQuestion open, ImmutableArray<TimeSpan> reminders)
    {
        yield return new(NoticeTypes.QuestionAsked, $"{after.Id}:{seq}", Payload(after, seq, paused, NoticeTypes.QuestionAsked, open));
        var again = Payload(after, seq, paused, NoticeTypes.QuestionReminder, open);
        foreach (var wait in reminders)
        {
            if (open.Question.TimeoutSeconds is { } seconds && wait.TotalSeconds >= seconds) continue;
            yield return new(NoticeTypes.QuestionReminder, $"{after.Id}:{seq}:{(long)wait.TotalMilliseconds}", again) { DueAt = paused.At + wait };
        }
    }

    /// <summary>Builds the turn's audit entries: one if the state changed (invariant I8), and one for each worker assignment.</summary>
    /// <param name="action">The action that a user requested, or null if the turn was not caused by a user.</param>
    public static ImmutableArray<AuditEntry> Moves(
        Session after, string by, DateTimeOffset now, string? traceId, string? action, IReadOnlyList<SessionEvent> events, string? ip = null)
    {
        StringBuilder? way = null;
        foreach (var happened in events)
        {
            if (happened is SessionAssigned) action ??= happened.Type;
            if (happened is not MovingEvent { To: { } to } moving) continue;
            action ??= moving.Type;
            way ??= new StringBuilder(moving.From?.WireName() ?? "none");
            way.Append(" > ").Append(to.WireName());
        }

        if (action is null) return [];
        var rows = ImmutableArray.Create(new AuditEntry(now, by, after.Tenant, action, Object(after.Id), "ok", ip, traceId, way?.ToString()));
        foreach (var assigned in events.OfType<SessionAssigned>())
        {
            var worker = $"worker {assigned.WorkerId}";
            // Audit queries find a worker's sessions by this action, so always write an entry with it.
            rows = action == assigned.Type
                ? [rows[0] with { Detail = way is null ? worker : $"{way}; {worker}" }]
                : rows.Add(new(now, assigned.By, after.Tenant, assigned.Type, Object(after.Id), "ok", null, traceId, worker));
        }

        return rows;
    }

    /// <summary>Creates the audit entry for a refused action.</summary>
    public static AuditEntry Refused(
        SessionId session,
        TenantId tenant,
        string by,
        DateTimeOffset now,
        string? traceId,
        string action,
        string code,
        string? detail,
        string? ip = null
    ) => new(now, by, tenant, action, Object(session), code, ip, traceId, detail);

    /// <summary>Returns the audit action name of an operator's command.</summary>
    public static string Action(SessionCommand command) => command switch
    {
        CreateSession => "session.create",
        DecideStep { Approved: true } => "session.approve",
        DecideStep => "session.reject",
        GiveDirective directive => "session.directive." + directive.Directive.WireName(),
        PauseSession => "session.pause",
        AnswerStep => "session.answer",
        CancelSession => "session.cancel",
        RollBackSession => "session.rollback",
        _ => "session.command",
    };

    private static string Object(SessionId session) => $"session:{session}";

    private static string Payload(Session session, long seq, SessionEvent happened, string? type = null, OpenQuestion? open = null)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("event", type ?? happened.Type);
            json.WriteNumber("event_id", seq);
            json.WriteNumber("session_id", session.Id.Value);
            json.WriteString("tenant_id", session.Tenant.Value);
            json.WriteString("ticket_id", session.TicketId);
            json.WriteString("runbook_id", session.Plan.RunbookId);
            json.WriteString("title", session.Plan.Title);
            json.WriteString("environment", session.Plan.Environment.WireName());
            json.WriteString("state", session.State.WireName());
            if (session.Reason is { } reason)
                json.WriteString("reason", reason.WireName());
            if (happened is WorkerLost lost)
                json.WriteString("worker_id", lost.WorkerId.Value);
            if ((open?.Step.Number ?? happened.Step) is { } step)
                json.WriteNumber("step_number", step);
            if (open is not null)
            {
                json.WriteString("step", open.Step.Name);
                json.WriteNumber("question_id", seq);
                if (open.Question.By is { } by) json.WriteString("answered_by", by);
                if (open.Question.TimeoutSeconds is { } seconds) json.WriteString("expires_at", WireTime.Text(happened.At.AddSeconds(seconds)));
            }

            if (happened is SessionFailed or SessionCompleted or SessionCancelled) Outcome(json, session);
            session.Origin?.Alert.WriteTo(json);
            json.WriteString("at", WireTime.Text(happened.At));
            json.WriteString("link", $"/executions/{session.Id}" + (open is null ? "" : $"?step={open.Step.Number}&question={seq}"));
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
    /// <summary>Writes the failed and rolled-back steps, with only their names and codes.</summary>
    private static void Outcome(Utf8JsonWriter json, Session session)
    {
        Steps(json, session, "failed_steps", s => s.State == StepState.Failed, s => (s.Reason, s.ExitCode));
        Steps(json, session, "rolled_back_steps", s => s.State == StepState.RolledBack, _ => default);
        Steps(json, session, "rollback_failed_steps", s => s.RollbackState == StepState.Failed, s => (null, s.RollbackExitCode));
    }

    private static void Steps(
        Utf8JsonWriter json,
        Session session,
        string name,
        Func<StepProgress, bool> isMeant,
        Func<StepProgress, (StepReason? Reason, int? ExitCode)> why
    )
    {
        var steps = session.Steps.Where(isMeant).Take(MostSteps).ToList();
        if (steps.Count == 0) return;
        json.WriteStartArray(name);
        foreach (var step in steps)
        {
            var (reason, code) = why(step);
            json.WriteStartObject();
            json.WriteNumber("step_number", step.Number);
            json.WriteString("name", session.Plan.Steps[step.Number - 1].Name);
            if (reason is { } known) json.WriteString("reason", known.WireName());
            if (code is { } exit) json.WriteNumber("exit_code", exit);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
