using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>
/// Comments on a run's Jira issue: the issue whose webhook started the run, or else the issue named by the run's ticket ID. The configured
/// URL is the issue collection (<c>/rest/api/2/issue</c>), the same URL that creates issues.
/// </summary>
internal sealed class JiraComment : IConnectorKind
{
    public string Type => "jira";

    public IReadOnlyList<string>? Events => ReplyText.Events;

    public ConnectorRequest? Render(ConnectorSettings connector, Notice notice)
    {
        if (ReplyText.Of(notice) is not { } text) return null;
        var issue = ReplyText.RecordOf(notice, Type) ?? (IsKey(notice.Text("ticket_id")) ? notice.Text("ticket_id") : null);
        if (issue is null) return null;
        var comments = connector.Below($"{issue}/comment");
        return new(NoticeJson.Write(json => WriteInternalComment(json, text)), [])
        {
            Url = comments,
            Written = new(new Uri(comments, "?orderBy=-created&maxResults=50"), ReplyText.Mark(notice)),
        };
    }

    // Jira Service Management shows comments to customers unless this property is set. Other projects ignore it.
    private static void WriteInternalComment(Utf8JsonWriter json, string text)
    {
        json.WriteString("body", JiraMarkup.Literal(text));
        json.WritePropertyName("properties");
        json.WriteRawValue("""[{"key":"sd.public.comment","value":{"internal":true}}]""");
    }

    // Matches Jira issue keys such as `PROJECT-7`.
    private static bool IsKey(string ticket) => ReplyText.IsId(ticket) && ticket.Split('-') is [{ Length: > 1 } project, { Length: > 0 } number]
        && char.IsAsciiLetterUpper(project[0]) && !project.Any(char.IsAsciiLetterLower) && number.All(char.IsAsciiDigit);
}

/// <summary>
/// Writes work notes on a run's ServiceNow incident: the incident that started the run, or else the incident whose number is the run's
/// ticket ID. Customers cannot see work notes.
/// </summary>
internal sealed class ServiceNowNote : IConnectorKind
{
    private const string Found = "/result/0/sys_id";

    public string Type => "servicenow";

    public IReadOnlyList<string>? Events => ReplyText.Events;

    public ConnectorRequest? Render(ConnectorSettings connector, Notice notice)
    {
        if (ReplyText.Of(notice) is not { } text) return null;
        // The webhook may contain only the incident number, but the Table API addresses records by `sys_id`.
        var known = ReplyText.RecordOf(notice, Type);
        var (record, number) = (IsSysId(known) ? known : null, known ?? notice.Text("ticket_id"));
        if (known is null && !IsNumber(number)) return null;
        var address = connector.Below(record ?? RecordSearch.Place);
        return new(NoticeJson.Write(json => json.WriteString("work_notes", text)), [])
        {
            Method = "PATCH",
            Url = address,
            Search = record is not null
                ? null
                : new(new Uri(connector.Url, $"?sysparm_query=number%3D{number}&sysparm_fields=sys_id&sysparm_limit=1"), Found, number),
            Written = new(new Uri(address, "?sysparm_fields=work_notes&sysparm_display_value=true"), ReplyText.Mark(notice)),
        };
    }

    private static bool IsSysId(string? id) => id is { Length: 32 } && id.All(char.IsAsciiHexDigit);

    // Matches ServiceNow record numbers such as `INC0010001`.
    private static bool IsNumber(string ticket) => ReplyText.IsId(ticket) && ticket.TrimEnd([.. "0123456789"]) is { Length: > 1 } prefix
        && prefix.All(char.IsAsciiLetterUpper) && ticket.Length - prefix.Length >= 5;
}

/// <summary>
/// Adds notes to the PagerDuty incident whose webhook started a run, using the REST API. The API key comes from <c>token_env</c>, and
/// <c>from</c> is the email address of the PagerDuty user shown as the author.
/// </summary>
internal sealed class PagerDutyNote : IConnectorKind
{
    public string Type => "pagerduty";

    public string? DefaultUrl => "https://api.pagerduty.com/incidents";

    public IReadOnlyList<string>? Events => ReplyText.Events;

    public string? Authorization(string token) => "Token token=" + token;

    public string? Missing(ConnectorSettings connector) => connector.Token is null ? "token_env" : connector.From is null ? "from" : null;

    public ConnectorRequest? Render(ConnectorSettings connector, Notice notice)
    {
        if (ReplyText.Of(notice) is not { } text || ReplyText.RecordOf(notice, Type) is not { } incident) return null;
        var notes = connector.Below($"{incident}/notes");
        return new(
            NoticeJson.Write(json => json.Texts("note", ("content", text))),
            [new("From", connector.From!), new("Accept", "application/vnd.pagerduty+json;version=2")])
        {
            Url = notes,
            Written = new(notes, ReplyText.Mark(notice)),
        };
    }
}
