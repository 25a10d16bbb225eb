namespace Cavra.Actors.Testing.Receivers;

/// <summary>
/// Validates requests to notification providers other than Slack and PagerDuty against their public API documentation. Covers only the
/// fields that Cavra sends.
/// </summary>
public static class ProviderPayloadValidator
{
    private static readonly Dictionary<string, Func<JsonElement, IReadOnlyDictionary<string, string>, string?>> Validators = new()
    {
        ["teams"] = (root, _) => ValidateTeams(root),
        ["google_chat"] = (root, _) => ValidateGoogleChat(root),
        ["splunk"] = ValidateSplunk,
        ["sentinel"] = (root, _) => ValidateSentinel(root),
        ["datadog"] = ValidateDatadog,
        ["jira"] = (root, _) => ValidateJira(root),
        ["servicenow"] = (root, _) => ValidateServiceNow(root),
    };

    /// <summary>
    /// Returns the reason why the provider named by the first path segment would reject the request. Returns null if the request is valid
    /// or the provider is unknown.
    /// </summary>
    public static string? Validate(string path, string body, IReadOnlyDictionary<string, string> headers)
    {
        if (!Validators.TryGetValue(path.Trim('/').Split('/')[0], out var validator))
            return null;
        if (!headers.TryGetValue("Content-Type", out var type) || !type.StartsWith("application/json", StringComparison.Ordinal))
            return "content type";
        try
        {
            using var document = JsonDocument.Parse(body);
            return validator(document.RootElement, headers);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return e.Message;
        }
    }

    // Teams Workflows webhook: expects a message with one Adaptive Card (adaptivecards.io, schema 1.4).
    private static string? ValidateTeams(JsonElement root)
    {
        if (GetStringOrNull(root, "type") != "message") return "type";
        var card = root.GetProperty("attachments").EnumerateArray().Single();
        if (GetStringOrNull(card, "contentType") != "application/vnd.microsoft.card.adaptive") return "contentType";
        var content = card.GetProperty("content");
        if (GetStringOrNull(content, "type") != "AdaptiveCard" || GetStringOrNull(content, "version") is not ("1.2" or "1.3" or "1.4"))
            return "content";
        var textRuns = content
            .GetProperty("body")
            .EnumerateArray()
            .SelectMany(block => GetStringOrNull(block, "type") == "RichTextBlock" ? block.GetProperty("inlines").EnumerateArray() : []);
        if (!textRuns.Any() || textRuns.Any(r => GetStringOrNull(r, "type") != "TextRun" || GetStringOrNull(r, "text") is not { Length: > 0 }))
            return "body";
        return content
            .GetProperty("actions")
            .EnumerateArray()
            .All(a => GetStringOrNull(a, "type") == "Action.OpenUrl" && Uri.TryCreate(GetStringOrNull(a, "url"), UriKind.Absolute, out _))
            ? null
            : "actions";
    }

    // Google Chat REST API: expects a message with one card and at most 100 widgets. Paragraphs are parsed as HTML, so they must not
    // contain `<`. A top-level text is rejected because it could mention users.
    private static string? ValidateGoogleChat(JsonElement root)
    {
        if (root.EnumerateObject().Any(p => p.Name is not ("fallbackText" or "cardsV2"))) return "text";
        var card = root.GetProperty("cardsV2").EnumerateArray().Single().GetProperty("card");
        if (GetStringOrNull(card.GetProperty("header"), "title") is not { Length: > 0 }) return "header";
        var widgets = card.GetProperty("sections").EnumerateArray().Single().GetProperty("widgets").EnumerateArray().ToList();
        if (widgets.Count > 100) return "widgets";
        foreach (var widget in widgets)
        {
            var hasText = widget.TryGetProperty("textParagraph", out var paragraph);
            if (hasText && GetStringOrNull(paragraph, "text") is { Length: > 0 } text && !text.Contains('<')) continue;
            if (!widget.TryGetProperty("buttonList", out var list)) return "textParagraph";
            var link = list.GetProperty("buttons").EnumerateArray().Single().GetProperty("onClick").GetProperty("openLink");
            if (!Uri.TryCreate(GetStringOrNull(link, "url"), UriKind.Absolute, out _)) return "openLink";
        }

        return null;
    }

    // Splunk HTTP Event Collector: expects an event, only known metadata fields, and a time in epoch seconds.
    private static string? ValidateSplunk(JsonElement root, IReadOnlyDictionary<string, string> headers)
    {
        if (!headers.TryGetValue("Authorization", out var token) || !token.StartsWith("Splunk ", StringComparison.Ordinal))
            return "{\"text\":\"Token is required\",\"code\":2}";
        if (root.EnumerateObject().Any(p => p.Name is not ("time" or "host" or "source" or "sourcetype" or "index" or "event" or "fields")))
            return "{\"text\":\"Invalid data format\",\"code\":6}";
        if (root.TryGetProperty("time", out var time) && time.GetDecimal() is < 1_000_000_000 or > 10_000_000_000)
            return "time is not in seconds";
        return root.GetProperty("event").EnumerateObject().Any() ? null : "{\"text\":\"Event field cannot be blank\",\"code\":13}";
    }

    // Sentinel Logs Ingestion API: expects a non-empty array of records. `TimeGenerated` must be a timestamp if present.
    private static string? ValidateSentinel(JsonElement root) =>
        root.EnumerateArray().All(r => !r.TryGetProperty("TimeGenerated", out var time) || time.TryGetDateTimeOffset(out _))
        && root.GetArrayLength() > 0
            ? null
            : "InvalidStream";

    private static string? ValidateDatadog(JsonElement root, IReadOnlyDictionary<string, string> headers)
    {
        if (!headers.ContainsKey("DD-API-KEY"))
            return "Forbidden";
        if (GetStringOrNull(root, "title") is not { Length: >= 1 and <= 100 } || GetStringOrNull(root, "text") is not { Length: >= 1 and <= 4000 })
            return "title or text";
        if (GetStringOrNull(root, "alert_type") is not ("error" or "warning" or "info" or "success" or "user_update" or "recommendation" or "snapshot"))
            return "alert_type";
        return GetStringOrNull(root, "aggregation_key") is { Length: <= 100 } && root.GetProperty("tags").EnumerateArray().All(t => t.GetString()!.Contains(':'))
            ? null
            : "aggregation_key or tags";
    }

    private static string? ValidateJira(JsonElement root)
    {
        var fields = root.GetProperty("fields");
        if (GetStringOrNull(fields.GetProperty("project"), "key") is not { Length: > 0 } || GetStringOrNull(fields.GetProperty("issuetype"), "name") is not { Length: > 0 })
            return "project or issuetype";
        if (GetStringOrNull(fields, "summary") is not { Length: >= 1 and <= 255 } summary || summary.Contains('\n'))
            return "The summary is invalid because it contains newline characters.";
        return GetStringOrNull(fields, "description") is not null && fields.GetProperty("labels").EnumerateArray().All(l => !l.GetString()!.Contains(' '))
            ? null
            : "The label can't contain spaces.";
    }

    private static string? ValidateServiceNow(JsonElement root)
    {
        if (GetStringOrNull(root, "short_description") is not { Length: >= 1 and <= 160 })
            return "short_description";
        return
            GetStringOrNull(root, "urgency") is "1" or "2" or "3"
            && GetStringOrNull(root, "impact") is "1" or "2" or "3"
            && GetStringOrNull(root, "correlation_id") is { Length: >= 1 and <= 100 }
            ? null
            : "urgency, impact or correlation_id";
    }

    private static string? GetStringOrNull(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
