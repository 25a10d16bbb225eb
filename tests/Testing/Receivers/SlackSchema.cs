namespace Cavra.Actors.Testing.Receivers;

/// <summary>
/// Validates requests to a Slack incoming webhook (api.slack.com: incoming webhooks, Block Kit limits). Covers only the blocks that Cavra
/// sends.
/// </summary>
public static class SlackSchema
{
    /// <summary>Returns the reason why Slack would reject the request, or null if the request is valid.</summary>
    public static string? Problem(string body, IReadOnlyDictionary<string, string> headers)
    {
        if (!headers.TryGetValue("Content-Type", out var type) || !type.StartsWith("application/json", StringComparison.Ordinal))
            return "invalid_payload: content type";
        try
        {
            using var document = JsonDocument.Parse(body);
            var root = document.RootElement;
            if (Text(root, "text") is not { Length: > 0 and <= 40_000 }) return "no_text";
            if (root.EnumerateObject().Any(p => p.Name is not ("text" or "blocks"))) return "invalid_payload: unknown member";
            if (!root.TryGetProperty("blocks", out var blocks)) return null;
            if (blocks.GetArrayLength() > 50) return "invalid_blocks: too many";
            return blocks.EnumerateArray().Select(Block).FirstOrDefault(p => p is not null);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return "invalid_payload: " + e.Message;
        }
    }

    private static string? Block(JsonElement block) =>
        Text(block, "type") switch
        {
            "section" => TextObject(block.GetProperty("text"), 3000, "mrkdwn", "plain_text"),
            "actions" => block.GetProperty("elements") is var elements && elements.GetArrayLength() is >= 1 and <= 25
                ? elements.EnumerateArray().Select(Button).FirstOrDefault(p => p is not null)
                : "invalid_blocks: actions",
            "context" => block.GetProperty("elements") is var elements && elements.GetArrayLength() is >= 1 and <= 10
                ? elements.EnumerateArray().Select(e => TextObject(e, 3000, "mrkdwn", "plain_text")).FirstOrDefault(p => p is not null)
                : "invalid_blocks: context",
            "rich_text" => block.GetProperty("elements").EnumerateArray().Select(Preformatted).FirstOrDefault(p => p is not null),
            var other => $"invalid_blocks: type {other}",
        };

    private static string? Preformatted(JsonElement element) =>
        Text(element, "type") == "rich_text_preformatted"
        && element.GetProperty("elements").EnumerateArray().All(e => Text(e, "type") == "text" && Text(e, "text") is { Length: > 0 })
            ? null
            : "invalid_blocks: rich_text";

    private static string? Button(JsonElement button)
    {
        if (Text(button, "type") != "button")
            return "invalid_blocks: element";
        if (
            button.TryGetProperty("url", out var url)
            && (url.GetString() is not { Length: <= 3000 } text || !Uri.TryCreate(text, UriKind.Absolute, out _))
        )
            return "invalid_blocks: url";
        return TextObject(button.GetProperty("text"), 75, "plain_text");
    }

    private static string? TextObject(JsonElement text, int max, params string[] types) =>
        types.Contains(Text(text, "type")) && Text(text, "text") is { Length: > 0 } value && value.Length <= max ? null : "invalid_blocks: text";

    private static string? Text(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
