using Cavra.Actors.Wire;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>A notification to send. It contains IDs, titles and a link. Commands and output appear only in <see cref="Details"/>.</summary>
/// <param name="Id">The delivery ID. It is the same for every attempt, so receivers can drop duplicates.</param>
/// <param name="Payload">The event's fields as a JSON object.</param>
/// <param name="Link">The absolute URL of a page with more information.</param>
public sealed record Notice(string Id, string EventType, JsonElement Payload, string Link)
{
    private const int MaxText = 200;
    private const int MaxFacts = 30;
    private const int MaxSteps = 5;

    /// <summary>
    /// The name of the sending installation, shared by all its servers. It distinguishes installations that have the same tenant names and
    /// session IDs.
    /// </summary>
    public required string Installation { get; init; }

    /// <summary>For a pending approval, the steps that it would allow. Null for destinations that receive only IDs, titles and links.</summary>
    public NoticeDetails? Details { get; init; }

    /// <summary>
    /// Returns a payload field as text, or an empty string if it is missing. The text is truncated to 200 characters and control characters
    /// are replaced.
    /// </summary>
    public string Text(string name)
    {
        if (!Payload.TryGetProperty(name, out var value)) return "";
        var text = value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Number => value.GetRawText(),
            JsonValueKind.Array when name == "step_numbers" => RangeText.Of(value.EnumerateArray().Select(v => v.ToString())),
            JsonValueKind.Array => string.Join(", ", value.EnumerateArray().Select(v => v.ToString())),
            _ => "",
        };
        return Clean(text, MaxText);
    }

    /// <summary>A one-line, human-readable summary of the event.</summary>
    public string Headline
    {
        get
        {
            var run = string.Create(CultureInfo.InvariantCulture, $"run {Text("session_id")} for {Text("ticket_id")} in {Text("environment")}");
            return EventType switch
            {
                "approval.requested" => $"Approval requested: {run}, step {Text("step_numbers")}, needs {Text("quorum")}",
                "approval.reminder" => $"Still waiting for approval, due soon: {run}, step {Text("step_numbers")}, needs {Text("quorum")}",
                "approval.expired" =>
                    $"Approval overdue: {run}, step {Text("step_numbers")}, needs {Text("quorum")}. You can still approve or reject it",
                "question.asked" => $"Question{For}: {run}, step {Text("step_number")} ({Text("step")})",
                "question.reminder" => $"Still waiting for an answer{For}: {run}, step {Text("step_number")} ({Text("step")})",
                "session.failed" => $"Failed ({Text("reason")}): {run}",
                "session.completed" => $"Completed: {run}",
                "session.cancelled" => $"Cancelled: {run}",
                "worker.lost" => $"Worker {Text("worker_id")} lost: {run}",
                "break_glass.requested" =>
                    $"Break-glass access requested for {Text("ticket_id")} by {Text("requested_by")}: another admin must confirm",
                "break_glass.activated" =>
                    $"Break-glass access active for {Text("ticket_id")} until {Text("expires_at")}: requested by {Text("requested_by")}, confirmed "
                        + $"by {Text("confirmed_by")}",
                "break_glass.expired" => $"Break-glass access ended for {Text("ticket_id")}: review due by {Text("review_due_at")}",
                "emergency.declared" =>
                    $"Emergency: {Text("requested_by")} bypassed approval in run {Text("session_id")} for {Text("ticket_id")}: {Text("reason")}. "
                        + $"Skipped approvers: {Text("not_asked")}. Review due by {Text("review_due_at")}",
                "break_glass.review_due" when Text("session_id") is { Length: > 0 } id =>
                    $"The emergency change in run {id} was not reviewed in time",
                "break_glass.review_due" => $"Break-glass for {Text("ticket_id")} was not reviewed in time",
                "schedule.refused" => $"Schedule {Text("schedule")}: {Text("refused_in_a_row")} consecutive runs could not start ({Text("reason")})",
                "schedule.paused" => $"Schedule {Text("schedule")} (owner: {Text("owner")}) is paused: {Text("reason")}",
                "source.refused" => $"Repository {Text("source")}: commit {Text("commit")} by {Text("author")} was rejected: {Text("problems")}",
                _ => Text("title") is { Length: > 0 } title ? title : EventType,
            };
        }
    }

    private string For => Text("answered_by") is { Length: > 0 } by ? $" for {by}" : "";

    /// <summary>A description that supplements the headline: the title, or the alert messages if the title is the headline.</summary>
    public string About => Text("title") is { Length: > 0 } title && title != Headline ? title : string.Join(" ", Alerts());

    /// <summary>When the event occurred, or null if the payload has no timestamp.</summary>
    public DateTimeOffset? At
    {
        get
        {
            foreach (var name in new[] { "generated_at", "at", "requested_at" })
            {
                if (Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String && value.TryGetDateTimeOffset(out var at))
                    return at.ToUniversalTime();
            }

            return null;
        }
    }

    /// <summary>The event's severity: <c>critical</c>, <c>warning</c> or <c>info</c>.</summary>
    public string Severity => Text("alert_level") switch
    {
        "critical" => "critical",
        "warning" => "warning",
        "healthy" => "info",
        _ => EventType switch
        {
            "approval.expired" or "session.failed" or "worker.lost" => "critical",
            "approval.reminder" or "question.reminder" or "break_glass.activated" or "break_glass.review_due" => "warning",
            "schedule.refused" or "schedule.paused" or "source.refused" => "warning",
            _ => "info",
        },
    };

    /// <summary>Returns up to 30 scalar fields, including those under <c>summary</c>, as display names and values.</summary>
    public IEnumerable<KeyValuePair<string, string>> Facts()
    {
        IEnumerable<JsonProperty> fields = Payload.EnumerateObject();
        if (Payload.TryGetProperty("summary", out var summary) && summary.ValueKind == JsonValueKind.Object)
            fields = [.. fields, .. summary.EnumerateObject()];
        return fields
            .Where(f => f.Name is not ("link" or "product") && f.Value.ValueKind is (JsonValueKind.String or JsonValueKind.Number))
            .Select(f => KeyValuePair.Create(f.Name.Replace('_', ' '), Clean(f.Value.ToString(), MaxText)))
            .Where(f => f.Value.Length > 0)
            .Take(MaxFacts);
    }

    /// <summary>
    /// Returns the messages of an assurance alert or, for a finished run, one line each for the steps that failed, were rolled back or
    /// failed to roll back.
    /// </summary>
    public IEnumerable<string> Outcome()
    {
        foreach (var alert in Alerts()) yield return alert;
        foreach (
            var (field, says) in new[]
            {
                ("failed_steps", "Failed"),
                ("rolled_back_steps", "Rolled back"),
                ("rollback_failed_steps", "Rollback failed"),
            }
        )
        {
            if (!Payload.TryGetProperty(field, out var steps) || steps.ValueKind != JsonValueKind.Array || steps.GetArrayLength() == 0) continue;
            var named = steps.EnumerateArray().Take(MaxSteps).Select(Step);
            var more = steps.GetArrayLength() > MaxSteps ? $" and {steps.GetArrayLength() - MaxSteps} more" : "";
            yield return $"{says}: {string.Join("; ", named)}{more}";
        }
    }

    /// <summary>Returns the display fields, the outcome and the link as plain text, one item per line.</summary>
    public string Lines() => string.Join('\n', Facts().Select(f => $"{f.Key}: {f.Value}").Concat(Outcome()).Append(Link));

    private IEnumerable<string> Alerts()
    {
        if (!Payload.TryGetProperty("alerts", out var alerts) || alerts.ValueKind != JsonValueKind.Array) yield break;
        foreach (var alert in alerts.EnumerateArray().Take(MaxSteps))
        {
            if (alert.ValueKind == JsonValueKind.Object && alert.TryGetProperty("message", out var message))
                yield return Clean(message.ToString(), MaxText);
        }
    }

    private static string Step(JsonElement step)
    {
        string Of(string name) => step.TryGetProperty(name, out var value) ? value.ToString() : "";
        var why = Of("exit_code") is { Length: > 0 } code ? $" (exit code {code})" : Of("reason") is { Length: > 0 } reason ? $" ({reason})" : "";
        return Clean($"step {Of("step_number")}, {Of("name")}{why}", MaxText);
    }

    /// <summary>Truncates text to a maximum length and replaces control characters with spaces.</summary>
    public static string Clean(string text, int max)
    {
        var cut = text.Length <= max ? text : string.Concat(text.AsSpan(0, char.IsHighSurrogate(text[max - 2]) ? max - 2 : max - 1), "\u2026");
        return cut.Any(char.IsControl) ? string.Concat(cut.Select(c => char.IsControl(c) ? ' ' : c)) : cut;
    }
}
