using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for finding, reading and proposing runbooks.</summary>
[McpServerToolType]
internal sealed class RunbookTools(InProcessApiClient api)
{
    private const string RunbooksPath = "/api/v1/runbooks";

    [McpServerTool(Name = "find_runbooks", Title = "Find runbooks", ReadOnly = true, OpenWorld = false)]
    [Description("Lists runbooks, which are the approved procedures for diagnosing and fixing problems. Call this first, with full: false.")]
    public async Task<CallToolResult> FindRunbooksAsync(
        [Description("Words that must all appear in the ID, title or owner. Omit to list all runbooks.")] string? words = null,
        [Description("Filter by environment: dev, staging or prod.")] string? environment = null,
        [Description(ToolResultFactory.FullArgumentDescription)] bool full = true)
    {
        var matches = new JsonArray();
        string? cursor = null;
        do
        {
            var response = await api.GetAsync(RunbooksPath, ("limit", "200"), ("cursor", cursor));
            if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
            var page = response.Json;
            foreach (var runbook in page["items"]!.AsArray().Select(r => r!.AsObject()).Where(r => MatchesFilter(r, words, environment)))
                matches.Add(full ? runbook.DeepClone() : SummarizeRunbook(runbook));
            cursor = page["next_cursor"]?.ToString();
        }
        while (cursor is not null && matches.Count < 200);

        return ToolResultFactory.FromJson(matches);
    }

    [McpServerTool(Name = "read_runbook", Title = "Read a runbook", ReadOnly = true, OpenWorld = false)]
    [Description("Returns a runbook's source, including its inputs, steps, checks and rollbacks.")]
    public async Task<CallToolResult> ReadRunbookAsync([Description("The runbook ID.")] string runbook_id)
    {
        var response = await api.GetAsync(RunbooksPath + "/{id}", ("id", runbook_id));
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        var runbook = response.Json;
        return ToolResultFactory.FromJson(new JsonObject
        {
            ["version"] = ToolResultFactory.CloneProperty(
            runbook, "version"),
            ["runbook"] = ToolResultFactory.CloneProperty(runbook, "runbook")
        });
    }

    [McpServerTool(Name = "propose_runbook", Title = "Propose a runbook", Destructive = false, OpenWorld = false)]
    [Description(
        "Proposes a new or improved runbook when no existing runbook is suitable. The proposed runbook cannot run until an admin accepts it."
    )]
    public async Task<CallToolResult> ProposeRunbookAsync(
        [Description("The runbook ID, e.g. rb-rotate-logs.")] string runbook_id,
        [Description("The complete runbook in YAML, in the format that read_runbook returns.")] string source,
        [Description("Why the runbook is needed. Shown to the admins who review it.")] string reason)
    {
        var response = await api.PostAsync(
            "/api/v1/runbook-proposals",
            new()
            {
                ["runbook_id"] = runbook_id,
                ["source"] = source,
                ["reason"] = reason,
            }
        );
        return response.IsSuccess
            ? ToolResultFactory.FromJson(new JsonObject { ["proposed"] = ToolResultFactory.CloneProperty(response.Json, "proposal_id") })
            : ToolResultFactory.FromErrorResponse(response);
    }

    private static JsonObject SummarizeRunbook(JsonObject runbook) => new()
    {
        ["runbook_id"] = ToolResultFactory.CloneProperty(runbook, "runbook_id"),
        ["title"] = ToolResultFactory.CloneProperty(runbook, "title"),
        ["owner"] = ToolResultFactory.CloneProperty(runbook, "owner"),
        ["environments"] = ToolResultFactory.CloneProperty(runbook, "environments"),
    };

    private static bool MatchesFilter(JsonObject runbook, string? words, string? environment)
    {
        if (environment is not null && !runbook["environments"]!.AsArray().Any(e => e!.ToString() == environment)) return false;
        var text = $"{runbook["runbook_id"]} {runbook["title"]} {runbook["owner"]}";
        return (words ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).All(w => text.Contains(w, StringComparison.OrdinalIgnoreCase));
    }
}
