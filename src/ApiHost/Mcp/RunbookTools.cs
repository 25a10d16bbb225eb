using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for finding, reading and proposing runbooks.</summary>
[McpServerToolType]
internal sealed class RunbookTools(InnerRequests api)
{
    private const string Runbooks = "/api/v1/runbooks";

    [McpServerTool(Name = "find_runbooks", Title = "Find runbooks", ReadOnly = true, OpenWorld = false)]
    [Description("Lists runbooks, which are the approved procedures for diagnosing and fixing problems. Call this first.")]
    public async Task<CallToolResult> Find(
        [Description("Words that must all appear in the ID, title or owner. Omit to list all runbooks.")] string? words = null,
        [Description("Filter by environment: dev, staging or prod.")] string? environment = null,
        [Description(ToolAnswer.Full)] bool full = true)
    {
        var found = new JsonArray();
        string? cursor = null;
        do
        {
            var answer = await api.Get(Runbooks, ("limit", "200"), ("cursor", cursor));
            if (!answer.IsGood) return ToolAnswer.Refused(answer);
            var page = answer.Json;
            foreach (var runbook in page["items"]!.AsArray().Select(r => r!.AsObject()).Where(r => Fits(r, words, environment)))
                found.Add(full ? runbook.DeepClone() : Listed(runbook));
            cursor = page["next_cursor"]?.ToString();
        }
        while (cursor is not null && found.Count < 200);

        return ToolAnswer.Of(found);
    }

    [McpServerTool(Name = "read_runbook", Title = "Read a runbook", ReadOnly = true, OpenWorld = false)]
    [Description("Returns a runbook's source, including its inputs, steps, checks and rollbacks.")]
    public async Task<CallToolResult> Read([Description("The runbook ID.")] string runbook_id)
    {
        var answer = await api.Get(Runbooks + "/{id}", ("id", runbook_id));
        if (!answer.IsGood) return ToolAnswer.Refused(answer);
        var runbook = answer.Json;
        return ToolAnswer.Of(new JsonObject { ["version"] = ToolAnswer.Copy(runbook, "version"), ["runbook"] = ToolAnswer.Copy(runbook, "runbook") });
    }

    [McpServerTool(Name = "propose_runbook", Title = "Propose a runbook", Destructive = false, OpenWorld = false)]
    [Description(
        "Proposes a new or improved runbook when no existing one does the job. It cannot run until an admin accepts it."
    )]
    public async Task<CallToolResult> Propose(
        [Description("The runbook ID, e.g. rb-rotate-logs.")] string runbook_id,
        [Description("The complete runbook in YAML, in the format that read_runbook returns.")] string source,
        [Description("Why the runbook is needed. Shown to the admins who review it.")] string reason)
    {
        var answer = await api.Post(
            "/api/v1/runbook-proposals",
            new()
            {
                ["runbook_id"] = runbook_id,
                ["source"] = source,
                ["reason"] = reason,
            }
        );
        return answer.IsGood
            ? ToolAnswer.Of(new JsonObject { ["proposed"] = ToolAnswer.Copy(answer.Json, "proposal_id") })
            : ToolAnswer.Refused(answer);
    }

    private static JsonObject Listed(JsonObject runbook) => new()
    {
        ["runbook_id"] = ToolAnswer.Copy(runbook, "runbook_id"),
        ["title"] = ToolAnswer.Copy(runbook, "title"),
        ["owner"] = ToolAnswer.Copy(runbook, "owner"),
        ["environments"] = ToolAnswer.Copy(runbook, "environments"),
    };

    private static bool Fits(JsonObject runbook, string? words, string? environment)
    {
        if (environment is not null && !runbook["environments"]!.AsArray().Any(e => e!.ToString() == environment)) return false;
        var text = $"{runbook["runbook_id"]} {runbook["title"]} {runbook["owner"]}";
        return (words ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).All(w => text.Contains(w, StringComparison.OrdinalIgnoreCase));
    }
}
