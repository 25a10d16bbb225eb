using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>
/// Comments on a run's Jira issue: the issue whose webhook started the run, or else the issue named by the run's ticket ID. The configured
/// URL is the issue collection (<c>/rest/api/2/issue</c>), the same URL that creates issues.
/// </summary>
internal sealed class JiraCommentProvider : INotificationProvider
{
    public string Type => "jira";

    public IReadOnlyList<string>? DefaultEvents => TicketReplyFormatter.Events;

    public NotificationRequest? BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var text = TicketReplyFormatter.FormatReply(notice);
        if (text is null) return null;
        var issue = TicketReplyFormatter.GetAlertRecordId(notice, Type)
            ?? (IsIssueKey(notice.ReplyTicketId) ? notice.ReplyTicketId : null);
        if (issue is null) return null;
        var commentsUrl = settings.BuildChildUrl($"{issue}/comment");
        return new(NotificationJsonWriter.SerializeObject(json => WriteInternalComment(json, text)), [])
        {
            Url = commentsUrl,
            DuplicateCheck = new(new Uri(commentsUrl, "?orderBy=-created&maxResults=50"), TicketReplyFormatter.FormatMarker(notice)),
        };
    }

    // Jira Service Management shows comments to customers unless this property is set. Other projects ignore it.
    private static void WriteInternalComment(Utf8JsonWriter json, string text)
    {
        json.WriteString("body", JiraMarkupFormatter.WrapInNoFormatBlock(text));
        json.WritePropertyName("properties");
        json.WriteRawValue("""[{"key":"sd.public.comment","value":{"internal":true}}]""");
    }

    // Matches Jira issue keys such as `PROJECT-7`.
    private static bool IsIssueKey(string ticket) =>
        TicketReplyFormatter.IsUrlSafeId(ticket) && ticket.Split('-') is [{ Length: > 1 } project, { Length: > 0 } number]
        && char.IsAsciiLetterUpper(project[0]) && !project.Any(char.IsAsciiLetterLower) && number.All(char.IsAsciiDigit);
}

/// <summary>
/// Writes work notes on a run's ServiceNow incident: the incident that started the run, or else the incident whose number is the run's
/// ticket ID. Customers cannot see work notes.
/// </summary>
internal sealed class ServiceNowWorkNoteProvider : INotificationProvider
{
    private const string SysIdJsonPointer = "/result/0/sys_id";

    public string Type => "servicenow";

    public IReadOnlyList<string>? DefaultEvents => TicketReplyFormatter.Events;

    public NotificationRequest? BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var text = TicketReplyFormatter.FormatReply(notice);
        if (text is null) return null;
        // The webhook may contain only the incident number, but the Table API addresses records by `sys_id`.
        var alertRecordId = TicketReplyFormatter.GetAlertRecordId(notice, Type);
        var (sysId, number) = (IsSysId(alertRecordId) ? alertRecordId : null, alertRecordId ?? notice.ReplyTicketId);
        if (alertRecordId is null && !IsRecordNumber(number)) return null;
        var recordUrl = settings.BuildChildUrl(sysId ?? RecordIdSearch.IdPlaceholder);
        return new(NotificationJsonWriter.SerializeObject(json => json.WriteString("work_notes", text)), [])
        {
            Method = "PATCH",
            Url = recordUrl,
            Search = sysId is not null
                ? null
                : new(new Uri(settings.Url, $"?sysparm_query=number%3D{number}&sysparm_fields=sys_id&sysparm_limit=1"), SysIdJsonPointer, number),
            DuplicateCheck = new(
                new Uri(recordUrl, "?sysparm_fields=work_notes&sysparm_display_value=true"), TicketReplyFormatter.FormatMarker(notice)),
        };
    }

    private static bool IsSysId(string? id) => id is { Length: 32 } && id.All(char.IsAsciiHexDigit);

    // Matches ServiceNow record numbers such as `INC0010001`.
    private static bool IsRecordNumber(string ticket) =>
        TicketReplyFormatter.IsUrlSafeId(ticket) && ticket.TrimEnd([.. "0123456789"]) is { Length: > 1 } prefix
        && prefix.All(char.IsAsciiLetterUpper) && ticket.Length - prefix.Length >= 5;
}

/// <summary>
/// Adds notes to the PagerDuty incident whose webhook started a run, using the REST API. The API key comes from <c>token_env</c>, and
/// <c>from</c> is the email address of the PagerDuty user shown as the author.
/// </summary>
internal sealed class PagerDutyNoteProvider : INotificationProvider
{
    public string Type => "pagerduty";

    public string? DefaultUrl => "https://api.pagerduty.com/incidents";

    public IReadOnlyList<string>? DefaultEvents => TicketReplyFormatter.Events;

    public string? FormatAuthorizationHeader(string token) => "Token token=" + token;

    public string? FindMissingSetting(NotificationProviderSettings settings) =>
        settings.Token is null ? "token_env" : settings.From is null ? "from" : null;

    public NotificationRequest? BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        if (TicketReplyFormatter.FormatReply(notice) is not { } text || TicketReplyFormatter.GetAlertRecordId(notice, Type) is not { } incident)
            return null;
        var notesUrl = settings.BuildChildUrl($"{incident}/notes");
        return new(
            NotificationJsonWriter.SerializeObject(json => json.WriteStringObject("note", ("content", text))),
            [new("From", settings.From!), new("Accept", "application/vnd.pagerduty+json;version=2")])
        {
            Url = notesUrl,
            DuplicateCheck = new(notesUrl, TicketReplyFormatter.FormatMarker(notice)),
        };
    }
}
