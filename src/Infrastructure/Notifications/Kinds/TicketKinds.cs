using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Creates a Jira issue (<c>/rest/api/2/issue</c>) with the configured <c>project</c> and <c>issue_type</c>. User-supplied text is placed
/// in a <c>noformat</c> block. Jira Cloud uses the <c>Basic</c> header from <c>authorization_env</c>, and Jira Data Center uses the token
/// from <c>token_env</c>.
/// </summary>
public sealed class JiraKind : IConnectorKind
{
    private const int MaxSummary = 255;

    /// <inheritdoc/>
    public string Type => "jira";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice) => new(
        NoticeJson.Write(json =>
        {
            json.WriteStartObject("fields");
            json.Texts("project", ("key", connector.Project));
            json.Texts("issuetype", ("name", connector.IssueType));
            json.WriteString("summary", Notice.Clean(notice.Headline, MaxSummary));
            json.WriteString("description", JiraMarkup.Literal(notice.Lines()));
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
public sealed class ServiceNowKind : IConnectorKind
{
    private const int MaxShort = 160;
    private const int MaxCorrelation = 100;

    /// <inheritdoc/>
    public string Type => "servicenow";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice)
    {
        var urgency = notice.Severity switch { "critical" => "1", "warning" => "2", _ => "3" };
        return new(
            NoticeJson.Write(json =>
            {
                json.WriteString("short_description", Notice.Clean(notice.Headline, MaxShort));
                json.WriteString("description", notice.Lines());
                json.WriteString("category", "software");
                json.WriteString("urgency", urgency);
                json.WriteString("impact", urgency);
                json.WriteString(
                    "correlation_id",
                    Notice.Clean(notice.Text("session_id") is { Length: > 0 } about ? about : notice.Id, MaxCorrelation)
                );
                json.WriteString("correlation_display", "Cavra Actors");
            }),
            []);
    }
}
