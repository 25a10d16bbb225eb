using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Summarizes the API's brief form of a run for AI agents. A tool result contains its JSON twice, as text and as structured content, so the
/// limits here are tighter than those of the API.
/// </summary>
internal static class McpBriefSummarizer
{
    private const int MaxSteps = 25;
    private const int MaxHosts = 10;
    private const int MaxDetailLength = 200;
    private const int MaxOutputsLength = 300;

    private static readonly string[] StepFields = ["step_number", "name", "state", "is_preview", "serves_step", "step_id", "preview_id"];

    private static readonly string[] RunFields =
    [
        "session_id", "ticket_id", "runbook_id", "title", "environment", "state", "reason", "detail", "requested_by", "created_at", "completed_at",
        "targets", "undoable_until", "undone_by", "recap",
    ];

    /// <summary>Summarizes one run: its totals, its most relevant steps and hosts, and any pending approval.</summary>
    public static JsonObject SummarizeSession(JsonObject session)
    {
        var (result, summary) = (CopyRunFields(session), session["summary"]!.AsObject());
        var steps = SelectSteps(session);
        result["step_count"] = summary["step_count"]!.DeepClone();
        result["step_states"] = CountStates(summary["step_states"]!.AsArray());
        AddStatesWithoutPreviews(result, summary);
        result["steps"] = new JsonArray([.. steps.Select(step => SummarizeStep(step))]);
        if (summary["host_counts"]!["total"]!.GetValue<int>() > 0)
        {
            result["host_counts"] = summary["host_counts"]!.DeepClone();
            result["hosts"] = new JsonArray(
                [.. GetObjects(summary["hosts"]).Where(h => h["state"]!.ToString() != "pending").Take(MaxHosts).Select(SummarizeHost)]);
        }

        if (steps.Count < summary["step_count"]!.GetValue<int>() || !summary["complete"]!.GetValue<bool>())
            result["more"] = "Only the most relevant steps and hosts are listed. To see the others, call list_run_steps or list_run_hosts. "
                + "Only the full form lists every approver.";
        McpSessionSummarizer.AddApprovers(result, session);
        AddPendingApproval(result, session);
        return result;
    }

    /// <summary>Summarizes an item of a brief list: the run's progress and failure, and the number, name and state of its steps.</summary>
    /// <param name="details">The brief form of the same run, or null to list no steps.</param>
    public static JsonObject SummarizeListItem(JsonObject session, JsonObject? details)
    {
        var result = CopyRunFields(session);
        if (session["progress"] is JsonObject progress)
        {
            result["step_count"] = progress["steps"]!.DeepClone();
            result["step_states"] = CountStates(progress["parts"]!.AsArray());
            AddStatesWithoutPreviews(result, progress);
        }

        if (session["failure"] is JsonObject failure) result["failure"] = CopyWithDetail(failure, "step_number", "name", "reason");
        var steps = details is null ? [] : GetObjects(details["steps"]);
        result["steps"] = new JsonArray([.. steps.Select(step => McpSessionSummarizer.CopyProperties(step, StepFields))]);
        if (details is null) return result;
        McpSessionSummarizer.AddApprovers(result, details);
        AddPendingApproval(result, details);
        return result;
    }

    public static JsonObject SummarizeStep(JsonObject step)
    {
        var result = CopyWithDetail(step, [.. StepFields, "reason", "outcome", "exit_code", "execution_ms", "host_counts"]);
        if (step["outputs"] is { } outputs && outputs.ToJsonString().Length <= MaxOutputsLength) result["outputs"] = outputs.DeepClone();
        return result;
    }

    public static JsonObject SummarizeHost(JsonObject host)
    {
        var result = McpSessionSummarizer.CopyProperties(
            host, "host", "state", "step_number", "steps_done", "step_count", "previews_done", "preview_count");
        if (host["failure"] is JsonObject failure) result["failure"] = CopyWithDetail(failure, "reason", "outcome", "exit_code");
        return result;
    }

    /// <summary>Returns all listed steps if they fit. Otherwise, prefers steps with a problem, and then the steps nearest the current one.</summary>
    private static List<JsonObject> SelectSteps(JsonObject session)
    {
        var current = session["current_step"]?.GetValue<int>() ?? 1;
        return
        [
            .. GetObjects(session["steps"]).OrderBy(s => GetNumber(s) != current && s["reason"] is null)
                .ThenBy(s => Math.Abs(GetNumber(s) - current)).Take(MaxSteps).OrderBy(GetNumber),
        ];

        static int GetNumber(JsonObject step) => step["step_number"]!.GetValue<int>();
    }

    private static void AddStatesWithoutPreviews(JsonObject result, JsonObject totals)
    {
        if (totals["without_previews"] is JsonArray states) result["step_states_without_previews"] = CountStates(states);
    }

    private static void AddPendingApproval(JsonObject result, JsonObject session)
    {
        if (McpSessionSummarizer.GetPendingApprovals(session).FirstOrDefault() is not { } approval) return;
        result["waits_for"] = new JsonArray(
            McpSessionSummarizer.CopyProperties(approval, "step_numbers", "covers", "quorum", "expires_at", "time_limit"));
        result["next"] = McpSessionSummarizer.ApprovalHint;
    }

    private static JsonObject CopyRunFields(JsonObject session)
    {
        var result = McpSessionSummarizer.CopyProperties(session, RunFields);
        if (result["recap"] is { } recap && recap["cause"] is JsonObject cause) recap["cause"] = CopyWithDetail(cause, "heading", "by");
        result.Insert(0, "run", ToolResultFactory.CloneProperty(session, "session_id"));
        return result;
    }

    private static JsonObject CopyWithDetail(JsonObject source, params ReadOnlySpan<string> names)
    {
        var result = McpSessionSummarizer.CopyProperties(source, names);
        if (source["detail"]?.ToString() is not { } detail) return result;
        // Do not split a surrogate pair.
        result["detail"] = detail.Length <= MaxDetailLength
            ? detail
            : detail[..(char.IsHighSurrogate(detail[MaxDetailLength - 1]) ? MaxDetailLength - 1 : MaxDetailLength)] + "…";
        return result;
    }

    private static JsonObject CountStates(JsonArray counts) => new(GetObjects(counts)
        .AggregateBy(part => part["state"]!.ToString(), 0, (sum, part) => sum + part["count"]!.GetValue<int>(), StringComparer.Ordinal)
        .Select(state => KeyValuePair.Create(state.Key, (JsonNode?)state.Value)));

    private static IEnumerable<JsonObject> GetObjects(JsonNode? array) => array!.AsArray().Select(item => item!.AsObject());
}
