using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Parses Jira issue webhooks. An issue whose status category is "done" counts as resolved.</summary>
internal static class JiraIssue
{
    internal static ReadAlerts Read(JsonElement body)
    {
        if (body.Text("webhookEvent") is not { } name) return ReadAlerts.Wrong("webhookEvent: is missing; the body must be a Jira webhook payload");
        if (body.At("issue") is not { } issue) return new([]);
        if (issue.Text("id") is not { } id) return ReadAlerts.Wrong("issue.id: is missing");
        var isDone = issue.Text("fields", "status", "statusCategory", "key") == "done";
        var status = (name, isDone) switch
        {
            ("jira:issue_deleted", _) or (_, true) => AlertStatus.Resolved,
            ("jira:issue_created" or "jira:issue_updated", _) => AlertStatus.Firing,
            _ => AlertStatus.Updated,
        };
        var labels = JsonFields.Labels(
            ("event", name), ("key", issue.Text("key")), ("project", issue.Text("fields", "project", "key")),
            ("type", issue.Text("fields", "issuetype", "name")), ("status", issue.Text("fields", "status", "name")),
            ("priority", issue.Text("fields", "priority", "name")));
        var texts = new AlertTexts(issue.Text("fields", "summary"), issue.Text("fields", "priority", "name"), issue.Text("self"), labels);
        return new([Alert.Of(issue, status, id, issue.Text("fields", "created"), texts) with { At = body.Time("timestamp") }]);
    }
}
