using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses Jira issue webhooks. An issue whose status category is "done" counts as resolved.</summary>
internal static class JiraAlertParser
{
    internal static AlertParseResult Parse(JsonElement body)
    {
        if (body.FindText("webhookEvent") is not { } eventName)
            return AlertParseResult.FromError("webhookEvent: is missing; the body must be a Jira webhook payload");
        if (body.FindProperty("issue") is not { } issue)
            return new([]);
        var id = issue.FindText("id");
        if (id is null) return AlertParseResult.FromError("issue.id: is missing");
        var isDone = issue.FindText("fields", "status", "statusCategory", "key") == "done";
        var status = (eventName, isDone) switch
        {
            ("jira:issue_deleted", _) or (_, true) => AlertStatus.Resolved,
            ("jira:issue_created" or "jira:issue_updated", _) => AlertStatus.Firing,
            _ => AlertStatus.Updated,
        };
        var labels = AlertJsonExtensions.CreateLabels(
            ("event", eventName), ("key", issue.FindText("key")), ("project", issue.FindText("fields", "project", "key")),
            ("type", issue.FindText("fields", "issuetype", "name")), ("status", issue.FindText("fields", "status", "name")),
            ("priority", issue.FindText("fields", "priority", "name")));
        var details = new AlertDetails(
            issue.FindText("fields", "summary"), issue.FindText("fields", "priority", "name"), issue.FindText("self"), labels);
        return new([Alert.FromPayload(
            issue, status, id, issue.FindText("fields", "created"), details) with { OccurredAt = body.FindTimestamp("timestamp") }]);
    }
}
