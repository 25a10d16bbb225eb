using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools that list the steps and hosts of a large run one page at a time.</summary>
[McpServerToolType]
internal sealed class RunPageTools(InProcessApiClient api)
{
    private const string PageSize = "25";
    private const string CursorDescription = "The next_cursor value from the previous page.";

    [McpServerTool(Name = "list_run_steps", Title = "List a run's steps", ReadOnly = true, OpenWorld = false)]
    [Description("Lists a run's steps, 25 at a time, optionally filtered by state or host.")]
    public Task<CallToolResult> ListStepsAsync(
        [Description("The run ID.")] long run,
        [Description("Filter by state: pending, awaiting_approval, approved, running, succeeded, failed, rolled_back, skipped.")] string? state = null,
        [Description("Include only steps that apply to this host.")] string? host = null,
        [Description(CursorDescription)] string? cursor = null) =>
        ListAsync("steps", run, McpBriefSummarizer.SummarizeStep, ("state", state), ("host", host), ("cursor", cursor));

    [McpServerTool(Name = "list_run_hosts", Title = "List a run's hosts", ReadOnly = true, OpenWorld = false)]
    [Description("Lists a run's hosts with their progress and failures, 25 at a time, optionally filtered by state.")]
    public Task<CallToolResult> ListHostsAsync(
        [Description("The run ID.")] long run,
        [Description("Filter by state: pending, running, succeeded, failed, rolled_back.")] string? state = null,
        [Description(CursorDescription)] string? cursor = null) =>
        ListAsync("hosts", run, McpBriefSummarizer.SummarizeHost, ("state", state), ("cursor", cursor));

    private async Task<CallToolResult> ListAsync(string list, long run, Func<JsonObject, JsonObject> summarize, params (string, string?)[] filters)
    {
        var response = await api.GetAsync(
            "/api/v1/executions/{id}/" + list, [("id", run.ToString(CultureInfo.InvariantCulture)), ("limit", PageSize), .. filters]);
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        var page = response.Json;
        var result = McpSessionSummarizer.CopyProperties(page, "total", "next_cursor");
        result["items"] = new JsonArray([.. page["items"]!.AsArray().Select(item => summarize(item!.AsObject()))]);
        return ToolResultFactory.FromJson(result);
    }
}
