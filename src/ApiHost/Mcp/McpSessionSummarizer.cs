using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Summarizes sessions for AI agents: the results so far and the pending approvals, without machine-only fields.</summary>
internal static class McpSessionSummarizer
{
    public const string ApprovalHint =
        "A person must approve this in the console or with `cavra approve`. You cannot approve it. To wait for the decision, call get_run with wait_seconds.";

    /// <summary>Summarizes a session as returned by the API, in either the full or the brief form.</summary>
    public static JsonObject SummarizeSession(JsonObject session)
    {
        if (session.ContainsKey("summary")) return McpBriefSummarizer.SummarizeSession(session);
        var summary = CopyProperties(
            session,
            "session_id",
            "ticket_id",
            "runbook_id",
            "title",
            "environment",
            "state",
            "reason",
            "detail",
            "requested_by",
            "created_at",
            "completed_at",
            "targets",
            "undoable_until",
            "undone_by",
            "recap"
        );
        // Put the ID first, under the argument name that the tools use.
        summary.Insert(0, "run", ToolResultFactory.CloneProperty(session, "session_id"));
        AddApprovers(summary, session);
        // McpStepProjection has already selected the fields of each step.
        summary["steps"] = ToolResultFactory.CloneProperty(session, "steps");
        var pending = GetPendingApprovals(session).ToList();
        if (pending.Count == 0) return summary;
        summary["waits_for"] = new JsonArray([.. pending.Select(a => CopyProperties(a, "step_numbers", "quorum", "expires_at", "time_limit"))]);
        summary["next"] = ApprovalHint;
        return summary;
    }

    /// <summary>Summarizes the preview of a session, without the details that only workers need.</summary>
    public static JsonObject SummarizePreview(JsonObject preview)
    {
        var plan = CopyProperties(
            preview, "startable", "awaits_worker", "runbook_id", "environment_profile", "problems", "warnings", "point_of_no_return");
        plan["steps"] = new JsonArray([.. preview["steps"]!.AsArray().Select(s => SummarizePlannedStep(s!.AsObject()))]);
        return plan;
    }

    private static JsonObject SummarizePlannedStep(JsonObject step)
    {
        var planned = CopyProperties(
            step, "step_number", "name", "command", "when", "verdict", "reason", "blast_radius", "irreversible", "effect", "is_preview",
            "serves_step");
        if (step["hosts"] is JsonArray { Count: > 0 } hosts)
            planned["hosts"] = new JsonArray([.. hosts.Select(h => (h as JsonObject)?["name"]?.DeepClone() ?? h?.DeepClone())]);
        if (step["gate"] is JsonObject gate) planned["gate"] = CopyProperties(gate, "quorum", "automatic");
        if (step["rollback"] is JsonObject rollback) planned["rollback"] = CopyProperties(rollback, "command");
        return planned;
    }

    /// <summary>Adds the people who approved the run or its grant. A vote on a request that was not approved does not count.</summary>
    public static void AddApprovers(JsonObject summary, JsonObject session)
    {
        var approvals = session["approvals"]!.AsArray().Where(approval => approval!["state"]!.ToString() == "approved");
        var approvers = approvals.Append(session["grant"]).OfType<JsonObject>().SelectMany(ListApprovers)
            .DistinctBy(approver => approver.ToJsonString(), StringComparer.Ordinal).ToList();
        if (approvers.Count > 0) summary["approved_by"] = new JsonArray([.. approvers]);
    }

    private static IEnumerable<JsonObject> ListApprovers(JsonObject approval)
    {
        foreach (var vote in approval["votes"]!.AsArray())
        {
            var approver = CopyProperties(vote!.AsObject(), "by", "basis", "break_glass");
            if (approval["grant_id"] is { } grant) approver["grant_id"] = grant.DeepClone();
            yield return approver;
        }
    }

    public static IEnumerable<JsonObject> GetPendingApprovals(JsonObject session) =>
        session["approvals"]!.AsArray().Select(a => a!.AsObject()).Where(a => a["state"]!.ToString() is "pending" or "notified");

    public static JsonObject CopyProperties(JsonObject source, params ReadOnlySpan<string> names)
    {
        var result = new JsonObject();
        foreach (var name in names)
        {
            if (ToolResultFactory.CloneProperty(source, name) is { } value) result[name] = value;
        }

        return result;
    }
}
