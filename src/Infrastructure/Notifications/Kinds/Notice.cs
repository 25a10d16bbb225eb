using Cavra.Actors.Wire;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>What is to be told: ids, titles and a link; commands and output only in <see cref="Details"/>.</summary>
/// <param name="Id">The same for every attempt; receivers drop repeats by it.</param>
/// <param name="EventType">The event's name.</param>
/// <param name="Payload">The fields of the event, a JSON object.</param>
/// <param name="Link">Where a person sees more; absolute.</param>
public sealed record Notice(string Id, string EventType, JsonElement Payload, string Link)
{
    private const int MaxText = 200;
    private const int MaxFacts = 30;
    private const int MaxSteps = 5;

    /// <summary>
    /// The installation that tells it, by a name that all its hosts have. Two installations may count the same sessions of tenants of the same name.
    /// </summary>
    public required string Installation { get; init; }

    /// <summary>For an approval that waits: what it would let run. Null for connectors that are told ids, titles and links only.</summary>
    public NoticeDetails? Details { get; init; }

    /// <summary>A field as text; empty when absent. Cut to 200 characters, control characters replaced.</summary>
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

    /// <summary>One line for people.</summary>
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

    /// <summary>What it is about, beyond the headline: its title or, where that is the headline, what is wrong.</summary>
    public string About => Text("title") is { Length: > 0 } title && title != Headline ? title : string.Join(" ", Alerts());

    /// <summary>When it happened, as far as its fields say.</summary>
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

    /// <summary>How bad it is: critical, warning or info.</summary>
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

    /// <summary>Its plain fields by name, for people: those of <c>summary</c> too, at most 30.</summary>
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
    /// For a run that ended: which steps failed and which were rolled back, a line for each of the two. For an alert of the assurance part: what is
    /// wrong.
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

    /// <summary>The same as lines, with the link at their end.</summary>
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

    /// <summary>Text of a bounded length without control characters.</summary>
    public static string Clean(string text, int max)
    {
        var cut = text.Length <= max ? text : string.Concat(text.AsSpan(0, char.IsHighSurrogate(text[max - 2]) ? max - 2 : max - 1), "\u2026");
        return cut.Any(char.IsControl) ? string.Concat(cut.Select(c => char.IsControl(c) ? ' ' : c)) : cut;
    }
}
