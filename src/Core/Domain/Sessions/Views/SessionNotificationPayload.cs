using System.Buffers;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Writes the JSON of a session's notification. It contains IDs, names, reasons and a link, never command text or output.</summary>
internal static class SessionNotificationPayload
{
    private const int MaxListedSteps = 20;
    private const int MaxDetailLength = 1000;

    /// <param name="seq">The sequence number of the event.</param>
    /// <param name="open">The question that the event asks, if any.</param>
    /// <param name="denial">The denial of a step that led to the event, if any.</param>
    public static string Build(string type, Session session, long seq, SessionEvent sessionEvent, OpenQuestion? open, PolicyDecided? denial)
    {
        var buffer = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("event", type);
            json.WriteNumber("event_id", seq);
            json.WriteNumber("session_id", session.Id.Value);
            json.WriteString("tenant_id", session.Tenant.Value);
            json.WriteString("ticket_id", session.TicketId);
            json.WriteString("runbook_id", session.Plan.RunbookId);
            NotificationSubject.WriteSourceRunbooks(json, SourceRunbook.ListIds(session.Plan.Steps));
            json.WriteString("title", session.Plan.Title);
            json.WriteString("environment", session.Plan.Environment.ToWireName());
            json.WriteString("state", session.State.ToWireName());
            if (session.Reason is { } reason)
                json.WriteString("reason", reason.ToWireName());
            if (sessionEvent is WorkerLost lost)
                json.WriteString("worker_id", lost.WorkerId.Value);
            if ((open?.Step.Number ?? sessionEvent.Step) is { } step)
                json.WriteNumber("step_number", step);
            if (!session.Labels.IsNumbered)
                json.WriteBoolean("hides_step_numbers", true);
            if (sessionEvent is PolicyDecided { WaitUntil: not null } waiting)
                json.WriteString(QueuedRunExplainer.LockWaitField, waiting.Detail);
            if (open is not null) WriteQuestion(json, open, seq, sessionEvent.OccurredAt);
            else if (sessionEvent is SessionPaused paused) WritePause(json, session, paused, denial);
            else if (sessionEvent is SessionFailed { Reason: SessionReason.WindowMissed } missed) json.WriteString("detail", missed.Detail);
            else if (sessionEvent is SessionFailed failed && (denial is not null || session.Plan.Steps.Any(TerraformSteps.RunsModule)))
                WriteDetail(json, session, failed.Reason, failed.Detail, denial);
            if (sessionEvent is EndingEvent or SessionPaused { Reason: not null }) WriteStepOutcomes(json, session);
            if (GuardRules.DescribeRestoredAccess(session) is { } warning) json.WriteString("access_warning", warning);
            if (GetNextCommand(session, sessionEvent, open) is { } command) json.WriteString("next_command", command);
            session.Origin?.Alert.WriteTo(json);
            json.WriteString("at", WireTimeFormatter.FormatTimestamp(sessionEvent.OccurredAt));
            json.WriteString("link", $"/executions/{session.Id}" + (open is null ? "" : $"?step={open.Step.Number}&question={seq}"));
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static string? GetNextCommand(Session session, SessionEvent sessionEvent, OpenQuestion? open) => sessionEvent switch
    {
        SessionPaused { Reason: null } when open is null => $"cavra run resume {session.Id} --reason TEXT",
        // The output says what happened, and lists the commands that continue the run with the effect of each.
        SessionPaused or SessionFailed => $"cavra run show {session.Id}",
        SessionQueued or SessionAssignmentFailed or PolicyDecided { WaitUntil: not null } => $"cavra run why {session.Id}",
        _ => null,
    };

    private static void WriteQuestion(Utf8JsonWriter json, OpenQuestion open, long seq, DateTimeOffset askedAt)
    {
        json.WriteString("step", open.Step.Name);
        json.WriteNumber("question_id", seq);
        if (open.Question.By is { } role) json.WriteString("answered_by", role);
        if (open.Question.TimeoutSeconds is { } seconds)
            json.WriteString("expires_at", WireTimeFormatter.FormatTimestamp(askedAt.AddSeconds(seconds)));
    }

    private static void WritePause(Utf8JsonWriter json, Session session, SessionPaused paused, PolicyDecided? denial)
    {
        if (paused.Reason is null) json.WriteString("paused_by", paused.CausedBy);
        WriteDetail(json, session, paused.Reason, paused.Detail, denial);
        json.WriteStartArray("directives");
        foreach (var directive in DirectiveRules.GetAvailableDirectives(session)) json.WriteStringValue(directive.Directive.ToWireName());
        json.WriteEndArray();
    }

    /// <summary>Stops for other reasons than those listed quote the policy or a worker, and a quote can contain parts of a command.</summary>
    private static void WriteDetail(Utf8JsonWriter json, Session session, SessionReason? reason, string? detail, PolicyDecided? denial)
    {
        if (string.IsNullOrEmpty(detail)) return;
        if (reason is not (null or SessionReason.StepFailed or SessionReason.Rejected or SessionReason.WorkerLost or SessionReason.TimedOut))
        {
            // A colon in the step's name does not start a quote.
            var label = denial?.Step is { } number ? session.Labels.MentionWithName(number) : "";
            var start = detail.StartsWith(label, StringComparison.Ordinal) ? label.Length : 0;
            detail = detail[..start]
                + DenialSummarizer.RemoveQuotes(detail[start..], start > 0 || denial is { IsRollback: true } ? denial!.Rules : []);
        }

        json.WriteString("detail", detail.Length <= MaxDetailLength ? detail : string.Concat(detail.EnumerateRunes().Take(MaxDetailLength)));
    }

    /// <summary>Writes the failed and rolled-back steps, with only their names and codes.</summary>
    private static void WriteStepOutcomes(Utf8JsonWriter json, Session session)
    {
        var recap = RunRecapBuilder.Build(session);
        if (recap?.Cause is { By: { } approver } rejection)
        {
            json.WriteString("rejected_by", approver);
            json.WriteString("rejection_notes", rejection.Detail ?? "");
        }

        if (recap is { Outcome: { } outcome })
        {
            json.WriteString("outcome", outcome.ToWireName());
            json.WriteString("outcome_label", recap.Label);
            json.WriteString("result", recap.Result);
        }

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
