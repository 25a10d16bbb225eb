using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications to a Slack incoming webhook, using <c>text</c> for the preview and blocks for the message. User-supplied text cannot
/// trigger mentions or formatting.
/// </summary>
public sealed class SlackNotificationProvider : INotificationProvider
{
    private const int MaxLineLength = 500;
    private const int MaxCommandLength = 2000;
    private const int MaxOutputs = 6;

    /// <inheritdoc/>
    public string Type => "slack";

    /// <inheritdoc/>
    public bool HasSecretPath => true;

    /// <summary>Slack accepts one message per second for each webhook, and each webhook posts to one channel.</summary>
    public TimeSpan MinSendInterval => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var headline = EscapeControlCharacters(notice.Headline);
        var title = EscapeControlCharacters(notice.UnmentionedTitle);
        var body = NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteString("text", headline);
            json.WriteStartArray("blocks");
            json.WriteStartObject();
            json.WriteString("type", "section");
            json.WriteStartObject("text");
            json.WriteString("type", "mrkdwn");
            json.WriteString("text", $"*{ReplaceAsterisks(headline)}*{(title.Length > 0 ? "\n" : "")}{title}");
            // Without `verbatim`, Slack automatically converts matching text to links and mentions.
            json.WriteBoolean("verbatim", true);
            json.WriteEndObject();
            json.WriteEndObject();
            foreach (var line in notice.GetOutcomeLines()) WritePlainTextSection(json, line);
            if (notice.Details is { } details) WriteApprovalDetails(json, details);
            json.WriteStartObject();
            json.WriteString("type", "actions");
            json.WriteStartArray("elements");
            json.WriteStartObject();
            json.WriteString("type", "button");
            json.WriteStartObject("text");
            json.WriteString("type", "plain_text");
            json.WriteString("text", notice.EventType.Split('.')[0] switch
            {
                "approval" or "proposal" => "Sign in to review",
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
        return new NotificationRequest(body, [new("Idempotency-Key", notice.Id)]);
    }

    private static void WriteApprovalDetails(Utf8JsonWriter json, ApprovalNotificationDetails details)
    {
        var reason = details.Reason.Length > 0 ? $": {NotificationContent.SanitizeText(details.Reason, MaxLineLength)}" : "";
        WritePlainTextSection(json, $"Requested by {details.RequestedBy}{reason}");
        foreach (var step in details.Steps.Take(ApprovalNotificationDetails.MaxSteps))
        {
            WritePlainTextSection(json, NotificationContent.SanitizeText(step.Summary, MaxLineLength));
            WritePlainTextSection(json, NotificationContent.SanitizeText(step.Command, MaxCommandLength, keepLines: true));
        }

        if (details.Steps.Length > ApprovalNotificationDetails.MaxSteps)
            WritePlainTextSection(json, $"and {details.Steps.Length - ApprovalNotificationDetails.MaxSteps} more steps");
        foreach (var outputs in details.PriorStepOutputs.Take(MaxOutputs).GroupBy(output => output.Heading, StringComparer.Ordinal))
        {
            WritePlainTextSection(json, outputs.Key);
            foreach (var output in outputs) WritePriorStepOutput(json, output);
        }

        // Slack displays this date in each reader's time zone.
        var until = details.ExpiresAt.UtcDateTime;
        json.WriteStartObject();
        json.WriteString("type", "section");
        json.WriteStringObject(
            "text",
            ("type", "mrkdwn"),
            ("text", $"Review by <!date^{details.ExpiresAt.ToUnixTimeSeconds()}^{{date_short_pretty}}, {{time}}|{until:u}>")
        );
        json.WriteEndObject();
    }

    // A preformatted block preserves line breaks, and Slack does not interpret markup in its text elements.
    private static void WritePriorStepOutput(Utf8JsonWriter json, NotificationStepOutput stepOutput)
    {
        WritePlainTextSection(json, NotificationContent.SanitizeText(stepOutput.Summary, MaxLineLength));
        if (stepOutput.Output.Length == 0) return;
        json.WriteStartObject();
        json.WriteString("type", "rich_text");
        json.WriteStartArray("elements");
        json.WriteStartObject();
        json.WriteString("type", "rich_text_preformatted");
        json.WriteStartArray("elements");
        json.WriteStartObject();
        json.WriteString("type", "text");
        json.WriteString(
            "text", string.Join('\n', stepOutput.Output.Split('\n').Select(line => NotificationContent.SanitizeText(line, MaxLineLength))));
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
    }

    // Slack does not interpret formatting or mentions in `plain_text`.
    private static void WritePlainTextSection(Utf8JsonWriter json, string text)
    {
        json.WriteStartObject();
        json.WriteString("type", "section");
        json.WriteStringObject("text", ("type", "plain_text"), ("text", text));
        json.WriteEndObject();
    }

    // Escapes the three characters that Slack treats as control characters.
    internal static string EscapeControlCharacters(string text) =>
        text.Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);

    private static string ReplaceAsterisks(string text) => text.Replace('*', '\u2217');
}
