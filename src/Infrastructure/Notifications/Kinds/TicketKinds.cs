using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Creates a Jira issue (<c>/rest/api/2/issue</c>) with the configured <c>project</c> and <c>issue_type</c>. User-supplied text is placed
/// in a <c>noformat</c> block. Jira Cloud uses the <c>Basic</c> header from <c>authorization_env</c>, and Jira Data Center uses the token
/// from <c>token_env</c>.
/// </summary>
public sealed class JiraNotificationProvider : INotificationProvider
{
    private const int MaxSummaryLength = 255;

    /// <inheritdoc/>
    public string Type => "jira";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice) => new(
        NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteStartObject("fields");
            json.WriteStringObject("project", ("key", settings.Project));
            json.WriteStringObject("issuetype", ("name", settings.IssueType));
            json.WriteString("summary", NotificationContent.SanitizeText(notice.Headline, MaxSummaryLength));
            json.WriteString("description", JiraMarkupFormatter.WrapInNoFormatBlock(notice.FormatPlainText()));
            json.WriteStartArray("labels");
            json.WriteStringValue("cavra");
            json.WriteStringValue(notice.EventType);
            json.WriteEndArray();
            json.WriteEndObject();
        }),
        []);
}

/// <summary>
/// Creates a ServiceNow incident (<c>/api/now/table/incident</c>). Its <c>correlation_id</c> is the session ID, or the notification ID if
/// there is no session.
/// </summary>
public sealed class ServiceNowNotificationProvider : INotificationProvider
{
    private const int MaxShortDescriptionLength = 160;
    private const int MaxCorrelationIdLength = 100;

    /// <inheritdoc/>
    public string Type => "servicenow";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var urgency = notice.Severity switch { "critical" => "1", "warning" => "2", _ => "3" };
        return new(
            NotificationJsonWriter.SerializeObject(json =>
            {
                json.WriteString("short_description", NotificationContent.SanitizeText(notice.Headline, MaxShortDescriptionLength));
                json.WriteString("description", notice.FormatPlainText());
                json.WriteString("category", "software");
                json.WriteString("urgency", urgency);
                json.WriteString("impact", urgency);
                json.WriteString(
                    "correlation_id",
                    NotificationContent.SanitizeText(notice.GetFieldText("session_id") is { Length: > 0 } sessionId
                        ? sessionId
                        : notice.Id, MaxCorrelationIdLength)
                );
                json.WriteString("correlation_display", "Cavra Actors");
            }),
            []);
    }
}
