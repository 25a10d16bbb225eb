using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Summarizes sessions for AI agents: the results so far and the pending approvals, without machine-only fields.</summary>
internal static class RunSummary
{
    /// <summary>Summarizes a session as returned by the API.</summary>
    public static JsonObject Of(JsonObject session)
    {
        var summary = Members(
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
            "completed_at"
        );
        // Put the ID first, under the argument name that the tools use.
        summary.Insert(0, "run", ToolAnswer.Copy(session, "session_id"));
        summary["steps"] = new JsonArray([.. session["steps"]!.AsArray().Select(s => Step(s!.AsObject()))]);
        var open = Open(session).ToList();
        if (open.Count == 0) return summary;
        summary["waits_for"] = new JsonArray([.. open.Select(a => Members(a, "step_numbers", "quorum", "expires_at"))]);
        summary["next"] =
            "A person must approve this in the console or with `cavra approve`. You cannot approve it. Call get_run with wait_seconds to wait.";
        return summary;
    }

    /// <summary>Summarizes a session for a list. Each step has only its number, name and state.</summary>
    public static JsonObject Listed(JsonObject session)
    {
        var summary = Of(session);
        summary["steps"] = new JsonArray([.. session["steps"]!.AsArray().Select(s => Members(s!.AsObject(), "step_number", "name", "state"))]);
        return summary;
    }

    /// <summary>Summarizes the preview of a session, without the details that only workers need.</summary>
    public static JsonObject Planned(JsonObject sheet)
    {
        var plan = Members(sheet, "startable", "runbook_id", "environment_profile", "problems", "point_of_no_return");
        plan["steps"] = new JsonArray([.. sheet["steps"]!.AsArray().Select(s => PlannedStep(s!.AsObject()))]);
        return plan;
    }

    private static JsonObject PlannedStep(JsonObject step)
    {
        var planned = Members(step, "step_number", "name", "command", "when", "verdict", "reason", "blast_radius", "irreversible");
        if (step["hosts"] is JsonArray { Count: > 0 } hosts)
            planned["hosts"] = new JsonArray([.. hosts.Select(h => (h as JsonObject)?["name"]?.DeepClone() ?? h?.DeepClone())]);
        if (step["gate"] is JsonObject gate) planned["gate"] = Members(gate, "quorum", "automatic");
        if (step["rollback"] is JsonObject rollback) planned["rollback"] = Members(rollback, "command");
        return planned;
    }

    public static IEnumerable<JsonObject> Open(JsonObject session) =>
        session["approvals"]!.AsArray().Select(a => a!.AsObject()).Where(a => a["state"]!.ToString() is "pending" or "notified");

    private static JsonObject Step(JsonObject step) =>
        Members(step, "step_number", "name", "state", "reason", "outcome", "detail", "exit_code", "execution_ms", "hosts", "outputs", "fields");

    private static JsonObject Members(JsonObject from, params ReadOnlySpan<string> names)
    {
        var chosen = new JsonObject();
        foreach (var name in names)
        {
            if (ToolAnswer.Copy(from, name) is { } value) chosen[name] = value;
        }

        return chosen;
    }
}
