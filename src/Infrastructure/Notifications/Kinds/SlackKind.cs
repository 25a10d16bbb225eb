using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications to a Slack incoming webhook, using <c>text</c> for the preview and blocks for the message. User-supplied text cannot
/// trigger mentions or formatting.
/// </summary>
public sealed class SlackKind : IConnectorKind
{
    private const int MaxReason = 500;
    private const int MaxCommand = 2000;

    /// <inheritdoc/>
    public string Type => "slack";

    /// <inheritdoc/>
    public bool HasSecretPath => true;

    /// <summary>Slack accepts one message per second for each webhook, and each webhook posts to one channel.</summary>
    public TimeSpan Interval => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice)
    {
        var headline = Escaped(notice.Headline);
        var title = notice.Text("title") == notice.Headline ? "" : Escaped(notice.Text("title"));
        var body = NoticeJson.Write(json =>
        {
            json.WriteString("text", headline);
            json.WriteStartArray("blocks");
            json.WriteStartObject();
            json.WriteString("type", "section");
            json.WriteStartObject("text");
            json.WriteString("type", "mrkdwn");
            json.WriteString("text", $"*{Plain(headline)}*{(title.Length > 0 ? "\n" : "")}{title}");
            // Without `verbatim`, Slack automatically converts matching text to links and mentions.
            json.WriteBoolean("verbatim", true);
            json.WriteEndObject();
            json.WriteEndObject();
            foreach (var line in notice.Outcome()) Plain(json, line);
            if (notice.Details is { } details) Show(json, details);
            json.WriteStartObject();
            json.WriteString("type", "actions");
            json.WriteStartArray("elements");
            json.WriteStartObject();
            json.WriteString("type", "button");
            json.WriteStartObject("text");
            json.WriteString("type", "plain_text");
            json.WriteString("text", notice.EventType.Split('.')[0] switch
            {
                "approval" => "Sign in to review",
                "question" => "Sign in to answer",
                _ => "Open",
            });
            json.WriteEndObject();
            json.WriteString("url", notice.Link);
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteStartObject();
            json.WriteString("type", "context");
            json.WriteStartArray("elements");
            json.WriteStartObject();
            json.WriteString("type", "plain_text");
            json.WriteString("text", $"{notice.EventType} {notice.Id}");
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndArray();
        });
        return new ConnectorRequest(body, [new("Idempotency-Key", notice.Id)]);
    }

    private static void Show(Utf8JsonWriter json, NoticeDetails details)
    {
        var reason = details.Reason.Length > 0 ? $": {Notice.Clean(details.Reason, MaxReason)}" : "";
        Plain(json, $"Requested by {details.AskedBy}{reason}");
        foreach (var step in details.Steps.Take(NoticeDetails.MostSteps))
        {
            Plain(json, Notice.Clean(step.Place, MaxReason));
            Plain(json, Notice.Clean(step.Command, MaxCommand));
        }

        if (details.Steps.Length > NoticeDetails.MostSteps) Plain(json, $"and {details.Steps.Length - NoticeDetails.MostSteps} more steps");
        if (details.Findings.Length > 0) Plain(json, "Output of earlier steps (for context only, not covered by this approval):");
        foreach (var finding in details.Findings) Found(json, finding);
        // Slack displays this date in each reader's time zone.
        var until = details.ExpiresAt.UtcDateTime;
        json.WriteStartObject();
        json.WriteString("type", "section");
        json.Texts(
            "text",
            ("type", "mrkdwn"),
            ("text", $"Review by <!date^{details.ExpiresAt.ToUnixTimeSeconds()}^{{date_short_pretty}}, {{time}}|{until:u}>")
        );
        json.WriteEndObject();
    }

    // A preformatted block preserves line breaks, and Slack does not interpret markup in its text elements.
    private static void Found(Utf8JsonWriter json, NoticeFinding finding)
    {
        Plain(json, Notice.Clean(finding.About, MaxReason));
        if (finding.Output.Length == 0) return;
        json.WriteStartObject();
        json.WriteString("type", "rich_text");
        json.WriteStartArray("elements");
        json.WriteStartObject();
        json.WriteString("type", "rich_text_preformatted");
        json.WriteStartArray("elements");
        json.WriteStartObject();
        json.WriteString("type", "text");
        json.WriteString("text", string.Join('\n', finding.Output.Split('\n').Select(line => Notice.Clean(line, MaxReason))));
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
    }

    // Slack does not interpret formatting or mentions in `plain_text`.
    private static void Plain(Utf8JsonWriter json, string text)
    {
        json.WriteStartObject();
        json.WriteString("type", "section");
        json.Texts("text", ("type", "plain_text"), ("text", text));
        json.WriteEndObject();
    }

    // Escapes the three characters that Slack treats as control characters.
    private static string Escaped(string text) =>
        text.Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);

    private static string Plain(string text) => text.Replace('*', '\u2217');
}
