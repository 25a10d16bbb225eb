namespace Cavra.Actors.Testing.Receivers;

/// <summary>Validates requests against PagerDuty's Events API v2 (developer.pagerduty.com: "Send an alert event").</summary>
public static class PagerDutyEventValidator
{
    private static readonly string[] EventMembers = ["routing_key", "event_action", "dedup_key", "payload", "images", "links", "client", "client_url"];
    private static readonly string[] PayloadMembers = ["summary", "source", "severity", "timestamp", "component", "group", "class", "custom_details"];

    /// <summary>Returns the reason why PagerDuty would reject the request, or null if the request is valid.</summary>
    public static string? Validate(string body, IReadOnlyDictionary<string, string> headers)
    {
        if (!headers.TryGetValue("Content-Type", out var type) || !type.StartsWith("application/json", StringComparison.Ordinal))
            return "invalid event: content type";
        try
        {
            using var document = JsonDocument.Parse(body);
            return ValidateEvent(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return "invalid event: " + e.Message;
        }
    }

    private static string? ValidateEvent(JsonElement root)
    {
        if (root.EnumerateObject().FirstOrDefault(p => !EventMembers.Contains(p.Name)) is { Value.ValueKind: not JsonValueKind.Undefined } unknown)
            return $"invalid event: {unknown.Name}";
        if (GetStringOrNull(root, "routing_key") is not { Length: 32 })
            return "invalid event: 'routing_key' must be 32 characters";
        if (root.TryGetProperty("dedup_key", out _) && GetStringOrNull(root, "dedup_key") is not { Length: >= 1 and <= 255 })
            return "invalid event: dedup_key";
        var action = GetStringOrNull(root, "event_action");
        if (action is "acknowledge" or "resolve") return GetStringOrNull(root, "dedup_key") is null ? "invalid event: dedup_key is needed" : null;
        return action == "trigger" ? ValidatePayload(root.GetProperty("payload")) ?? ValidateLinks(root) : "invalid event: event_action";
    }

    private static string? ValidatePayload(JsonElement payload)
    {
        if (
            payload.EnumerateObject().FirstOrDefault(p => !PayloadMembers.Contains(p.Name)) is
            { Value.ValueKind: not JsonValueKind.Undefined } unknown
        )
            return $"invalid event: payload.{unknown.Name}";
        if (GetStringOrNull(payload, "summary") is not { Length: >= 1 and <= 1024 })
            return "invalid event: payload.summary";
        if (GetStringOrNull(payload, "source") is not { Length: >= 1 })
            return "invalid event: payload.source";
        if (GetStringOrNull(payload, "severity") is not ("critical" or "error" or "warning" or "info"))
            return "invalid event: payload.severity";
        return payload.TryGetProperty("timestamp", out _) && !DateTimeOffset.TryParse(GetStringOrNull(payload, "timestamp"), out _)
            ? "invalid event: payload.timestamp"
            : null;
    }

    private static string? ValidateLinks(JsonElement root) =>
        root.TryGetProperty("links", out var links) && links.EnumerateArray().Any(l => !Uri.TryCreate(GetStringOrNull(l, "href"), UriKind.Absolute, out _))
            ? "invalid event: links"
            : null;

    private static string? GetStringOrNull(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
