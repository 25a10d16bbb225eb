using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>A notification to send. It contains IDs, titles and a link. Commands and output appear only in <see cref="Details"/>.</summary>
/// <param name="Id">The delivery ID. It is the same for every attempt, so receivers can drop duplicates.</param>
/// <param name="Payload">The event's fields as a JSON object.</param>
/// <param name="Link">The absolute URL of a page with more information.</param>
public sealed record NotificationContent(string Id, string EventType, JsonElement Payload, string Link)
{
    private const int MaxTextLength = 200;
    private const int MaxDetailLength = 600;
    private const int MaxSentenceLength = 400;
    private const int MaxFacts = 30;
    private const int MaxSteps = 5;

    /// <summary>
    /// The name of the sending installation, shared by all its servers. It distinguishes installations that have the same tenant names and
    /// session IDs.
    /// </summary>
    public required string Installation { get; init; }

    /// <summary>For a pending approval, the steps that it would allow. Null for destinations that receive only IDs, titles and links.</summary>
    public ApprovalNotificationDetails? Details { get; init; }

    /// <summary>The full notification that this restricted one replaces, or null. Its text must not be sent.</summary>
    internal NotificationContent? Withheld { get; init; }

    /// <summary>The ID of the ticket to post a reply to.</summary>
    internal string ReplyTicketId => (Withheld ?? this).GetFieldText("ticket_id");

    /// <summary>
    /// Returns a payload field as text, or an empty string if it is missing. The text is truncated to 200 characters and control characters
    /// are replaced.
    /// </summary>
    public string GetFieldText(string name)
    {
        if (!Payload.TryGetProperty(name, out var value))
            return "";
        var text = value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Number => value.GetRawText(),
            JsonValueKind.Array when name == "step_numbers" => RangeListFormatter.FormatNames(value.EnumerateArray().Select(v => v.ToString())),
            JsonValueKind.Array => string.Join(", ", value.EnumerateArray().Select(v => v.ToString())),
            _ => "",
        };
        return SanitizeText(text, MaxTextLength);
    }

    /// <summary>A one-line, human-readable summary of the event.</summary>
    public string Headline
    {
        get
        {
            if (Withheld is not null) return GetFieldText("title");
            var sessionLabel = $"run {GetFieldText("session_id")}{TicketSuffix} in {GetFieldText("environment")}";
            if (GetFieldText("outcome") is "still_failing" or "recovered") return $"{GetFieldText("outcome_label")} after its rollback: {sessionLabel}";
            return EventType switch
            {
                "approval.requested" => $"Approval requested: {Sentence ?? sessionLabel}",
                "approval.reminder" => $"Approval due soon: {Sentence ?? sessionLabel}",
                "approval.expired" => $"Approval overdue: {Sentence ?? sessionLabel}",
                "question.asked" => $"Question{RespondentSuffix}: {sessionLabel}, {AskingStep}",
                "question.reminder" =>
                    $"Still waiting for an answer{RespondentSuffix}: {sessionLabel}, {AskingStep}",
                "session.paused" when IsRejection && GetFieldText("outcome") == "rejected" => $"Rejected: {sessionLabel}",
                "session.paused" when FormatPerson("paused_by") is { Length: > 0 } person => $"Paused by {person}: {sessionLabel}",
                "session.paused" => $"Paused ({GetFieldText("reason")}): {sessionLabel}",
                "session.queued" when GetFieldText("lock_wait") is { Length: > 0 } wait => $"Waiting for a lock ({wait}): {sessionLabel}",
                "session.queued" when GetFieldText("held_by_session") is { Length: > 0 } holder => $"Blocked by paused run {holder}: {sessionLabel}",
                "session.queued" => $"No worker can take {sessionLabel}",
                "session.failed" => $"Failed ({GetFieldText("reason")}): {sessionLabel}",
                "session.completed" => $"Completed: {sessionLabel}",
                "session.cancelled" => $"Cancelled: {sessionLabel}",
                "worker.lost" => $"Worker {GetFieldText("worker_id")} lost: {sessionLabel}",
                "break_glass.requested" =>
                    $"Break-glass access requested for {GetFieldText("ticket_id")} by {FormatPerson("requested_by")}: another admin must confirm the request",
                "break_glass.activated" =>
                    $"Break-glass access active for {GetFieldText("ticket_id")} until {GetFieldText("expires_at")}: requested by {FormatPerson("requested_by")}, confirmed "
                        + $"by {FormatPerson("confirmed_by")}",
                "break_glass.expired" => $"Break-glass access ended for {GetFieldText("ticket_id")}: review due by {GetFieldText("review_due_at")}",
                "emergency.declared" =>
                    $"Emergency: {FormatPerson("requested_by")} bypassed approval in run {GetFieldText("session_id")} for {GetFieldText("ticket_id")}: {GetFieldText("reason")}. "
                        + $"Skipped approvers: {GetFieldText("not_asked")}. Review due by {GetFieldText("review_due_at")}",
                "emergency.login" =>
                    $"Root issued an emergency login for {FormatPerson("requested_by")}, valid until {GetFieldText("expires_at")}: {GetFieldText("reason")}",
                "break_glass.review_due" when GetFieldText("session_id") is { Length: > 0 } id =>
                    $"The emergency change in run {id} was not reviewed in time",
                "break_glass.review_due" => $"Break-glass access for {GetFieldText("ticket_id")} was not reviewed in time",
                "schedule.refused" => $"Schedule {GetFieldText("schedule")}: {CountRuns("refused_in_a_row")} could not start ({GetFieldText("reason")})",
                "schedule.skipping" => $"Schedule {GetFieldText("schedule")}: skipped {CountRuns("skipped_in_a_row")} ({GetFieldText("reason")})",
                "proposal.opened" when GetFieldText("user") is { Length: > 0 } user =>
                    $"Review requested: {FormatPerson("proposed_by")} proposes a change to the user {user}",
                "proposal.opened" => $"Review requested: {FormatPerson("proposed_by")} proposes a change to {ProposalSubject}",
                "schedule.paused" => $"Schedule {GetFieldText("schedule")} (owner: {FormatPerson("owner")}) is paused: {GetFieldText("reason")}",
                "grant.expiring" => $"Standing approval of {FormatPerson("owner")} expires at {GetFieldText("expires_at")}: {GetFieldText("grant_summary")}",
                "grant.stopped" when GetFieldText("suspended_hosts") is { Length: > 0 } hosts =>
                    $"Standing approval of {FormatPerson("owner")} is suspended on {hosts}: {GetFieldText("grant_summary")}",
                "grant.stopped" => $"Standing approval of {FormatPerson("owner")} has stopped: {GetFieldText("grant_summary")}",
                "source.refused" => $"Repository {GetFieldText("source")}: commit {GetFieldText("commit")} by {GetFieldText("author")} was rejected: {GetFieldText("problems")}",
                _ => GetFieldText("title") is { Length: > 0 } title ? title : EventType,
            };
        }
    }

    /// <summary>Who wants to do what, where and why. Null if an earlier release queued the notification.</summary>
    private string? Sentence => Payload.TryGetProperty("sentence", out var text) ? SanitizeText(text.ToString(), MaxSentenceLength) : null;

    private bool HidesStepNumbers => Payload.TryGetProperty("hides_step_numbers", out _);

    private string AskingStep => HidesStepNumbers ? GetFieldText("step") : $"step {GetFieldText("step_number")} ({GetFieldText("step")})";

    private string TicketSuffix =>
        GetFieldText("ticket_id") is var ticket && ticket.StartsWith(GeneratedTicket.Prefix, StringComparison.Ordinal) ? "" : $" for {ticket}";

    private bool IsRejection => GetFieldText("rejected_by").Length > 0;

    private string ProposalSubject => GetFieldText("runbook_id") is { Length: > 0 } runbook ? $"runbook {runbook}" : "the policy";

    private string RespondentSuffix => GetFieldText("answered_by") is { Length: > 0 } respondent ? $" for {respondent}" : "";

    /// <summary>A description that supplements the headline: the title, or the alert messages if the title is the headline.</summary>
    public string Subtitle => UnmentionedTitle is { Length: > 0 } title ? title : string.Join(" ", GetAlertMessages());

    /// <summary>The title, or an empty string if the headline already contains it.</summary>
    internal string UnmentionedTitle
    {
        get
        {
            var title = GetFieldText("title");
            return title == Headline || Sentence?.Contains($" {title} ", StringComparison.Ordinal) == true ? "" : title;
        }
    }

    /// <summary>When the event occurred, or null if the payload has no timestamp.</summary>
    public DateTimeOffset? OccurredAt
    {
        get
        {
            foreach (var name in new[] { "generated_at", "at", "requested_at" })
            {
                if (Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
                    && value.TryGetDateTimeOffset(out var timestamp))
                    return timestamp.ToUniversalTime();
            }

            return null;
        }
    }

    /// <summary>The event's severity: <c>critical</c>, <c>warning</c> or <c>info</c>.</summary>
    public string Severity => Withheld?.Severity ?? GetFieldText("alert_level") switch
    {
        "critical" => "critical",
        "warning" => "warning",
        "healthy" => "info",
        _ => EventType switch
        {
            "session.paused" when GetFieldText("outcome") == "still_failing" => "critical",
            "session.paused" => GetFieldText("reason") switch
            {
                "" => "info",
                "rejected" or "rolled_back" => "warning",
                _ => "critical",
            },
            "session.queued" or "schedule.skipping" => "warning",
            "question.asked" when GetFieldText("reason") is not ("" or "rolled_back") => "critical",
            "approval.expired" or "session.failed" or "worker.lost" or "emergency.login" => "critical",
            "approval.reminder" or "question.reminder" or "break_glass.activated" or "break_glass.review_due" => "warning",
            "schedule.refused" or "schedule.paused" or "source.refused" or "hook.refused" => "warning",
            _ => "info",
        },
    };

    /// <summary>Returns up to 30 scalar fields, including those under <c>summary</c>, as display names and values.</summary>
    public IEnumerable<KeyValuePair<string, string>> GetDisplayFields()
    {
        IEnumerable<JsonProperty> fields = Payload.EnumerateObject();
        if (Payload.TryGetProperty("summary", out var summary) && summary.ValueKind == JsonValueKind.Object)
            fields = [.. fields, .. summary.EnumerateObject()];
        return fields
            .Where(f => f.Name is not ("link" or "product" or "detail" or "next_command" or "access_warning" or "sentence" or "grant_problem")
                && f.Name is not ("effect" or "effect_label" or "outcome_label" or "result" or "rejection_notes")
                && f.Value.ValueKind is (JsonValueKind.String or JsonValueKind.Number))
            .Select(f => KeyValuePair.Create(f.Name.Replace('_', ' '), SanitizeText(f.Value.ToString(), MaxTextLength)))
            .Where(f => f.Value.Length > 0)
            .Take(MaxFacts);
    }

    /// <summary>
    /// Returns the lines that follow the headline: an assurance alert's messages, the reason for a wait, the steps that failed, were rolled
    /// back or failed to roll back, and the command to run next.
    /// </summary>
    public IEnumerable<string> GetOutcomeLines()
    {
        foreach (var alert in GetAlertMessages()) yield return alert;
        foreach (var line in GetRecapLines()) yield return line;
        if (Payload.TryGetProperty("access_warning", out var warning)) yield return SanitizeText(warning.ToString(), MaxDetailLength);
        foreach (var line in GetApprovalLines()) yield return line;
        var isExplained = IsRejection && GetFieldText("reason") == "rejected";
        if (!isExplained && Payload.TryGetProperty("detail", out var detail)) yield return "Why: " + SanitizeText(detail.ToString(), MaxDetailLength);
        foreach (
            var (field, label) in new[]
            {
                ("failed_steps", "Failed"),
                ("rolled_back_steps", "Rolled back"),
                ("rollback_failed_steps", "Rollback failed"),
            }
        )
        {
            if (!Payload.TryGetProperty(field, out var steps) || steps.ValueKind != JsonValueKind.Array)
                continue;
            var listed = steps.EnumerateArray().Where(step => !IsRejection || !IsRejectedStep(step)).ToList();
            if (listed.Count == 0) continue;
            var descriptions = listed.Take(MaxSteps).Select(FormatStep);
            var more = listed.Count > MaxSteps ? $" and {listed.Count - MaxSteps} more" : "";
            yield return $"{label}: {string.Join("; ", descriptions)}{more}";
        }

        if (GetFieldText("directives") is { Length: > 0 } directives) yield return $"Options: {directives}";
        if (GetFieldText("next_command") is { Length: > 0 } command) yield return $"Next: {command}";
    }

    /// <summary>Returns the display fields, the outcome and the link as plain text, one item per line.</summary>
    public string FormatPlainText() =>
        string.Join('\n', GetDisplayFields().Select(f => $"{f.Key}: {f.Value}").Concat(GetOutcomeLines()).Append(Link));

    private string CountRuns(string field) => GetFieldText(field) == "1" ? "a run" : $"{GetFieldText(field)} consecutive runs";

    private string FormatPerson(string field) => PersonNameFormatter.Format(GetFieldText(field), GetFieldText(field + "_name"));

    private IEnumerable<string> GetRecapLines()
    {
        if (Payload.TryGetProperty("rejection_notes", out var notes))
        {
            var rejection = new RunCause("Rejected") { By = FormatPerson("rejected_by"), Detail = SanitizeText(notes.ToString(), MaxDetailLength) };
            yield return rejection.Describe();
        }

        if (IsRejection && GetFieldText("outcome") == "rejected") yield return GetFieldText("result");
        else if (GetFieldText("outcome_label") is { Length: > 0 } outcome) yield return $"{outcome}. {GetFieldText("result")}";
    }

    private IEnumerable<string> GetApprovalLines()
    {
        if (Withheld is not null || EventType is not ("approval.requested" or "approval.reminder" or "approval.expired")) yield break;
        if (Payload.TryGetProperty("objections", out var objections))
        {
            foreach (var objection in objections.EnumerateArray()) yield return "Earlier, " + SanitizeText(objection.ToString(), MaxDetailLength);
        }

        var effect = GetFieldText("effect_label") is { Length: > 0 } label ? label : GetFieldText("effect");
        if (effect is { Length: > 0 })
            yield return $"Effect: {effect}.";
        var steps = HidesStepNumbers ? "" : $", step {GetFieldText("step_numbers")},";
        yield return $"Run {GetFieldText("session_id")}{TicketSuffix}{steps} needs {GetFieldText("quorum")}.";
        if (EventType == "approval.expired") yield return "You can still approve or reject it.";
        if (GetFieldText("host_order") is { Length: > 0 } order) yield return order;
        if (GetFieldText("failure_effect") is { Length: > 0 } failure) yield return failure;
        if (GetFieldText("time_limit") is { Length: > 0 } limit) yield return $"Time limit: {limit}.";
        if (GetFieldText("grant_kind") == "reads") yield return $"Also asks for one hour of {GetFieldText("grant_summary")}.";
        if (GetFieldText("grant_kind") == "runs") yield return $"Approves the commands, not a diff, of future {GetFieldText("grant_summary")}.";
        if (GetFieldText("grant_problem") is { Length: > 0 } problem) yield return problem;
    }

    private IEnumerable<string> GetAlertMessages()
    {
        if (!Payload.TryGetProperty("alerts", out var alerts) || alerts.ValueKind != JsonValueKind.Array)
            yield break;
        foreach (var alert in alerts.EnumerateArray().Take(MaxSteps))
        {
            if (alert.ValueKind == JsonValueKind.Object && alert.TryGetProperty("message", out var message))
                yield return SanitizeText(message.ToString(), MaxTextLength);
        }
    }

    private static bool IsRejectedStep(JsonElement step) => step.TryGetProperty("reason", out var reason) && reason.ValueEquals("rejected");

    private string FormatStep(JsonElement step)
    {
        string GetStepField(string name) => step.TryGetProperty(name, out var value) ? value.ToString() : "";
        var detail = GetStepField("exit_code") is { Length: > 0 } code
            ? $" (exit code {code})"
            : GetStepField("reason") is { Length: > 0 } reason ? $" ({reason})" : "";
        var number = HidesStepNumbers ? "" : $"step {GetStepField("step_number")}, ";
        return SanitizeText($"{number}{StepLabeler.FormatName(GetStepField("name"))}{detail}", MaxTextLength);
    }

    /// <summary>Truncates text to a maximum length and replaces control characters with spaces.</summary>
    public static string SanitizeText(string text, int maxLength, bool keepLines = false)
    {
        var truncated = text.Length <= maxLength
            ? text
            : string.Concat(text.AsSpan(0, char.IsHighSurrogate(text[maxLength - 2]) ? maxLength - 2 : maxLength - 1), "\u2026");
        if (!truncated.Any(IsControl)) return truncated;
        return string.Concat(truncated.Select(c => IsControl(c) && !(keepLines && c == '\n') ? ' ' : c));

        // Directional overrides and isolates could reorder the text around them.
        static bool IsControl(char c) => char.IsControl(c) || c is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
    }
}
