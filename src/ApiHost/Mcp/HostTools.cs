using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for listing hosts.</summary>
[McpServerToolType]
internal sealed class HostTools(InProcessApiClient api)
{
    [McpServerTool(Name = "list_hosts", Title = "List hosts", ReadOnly = true, OpenWorld = false)]
    [Description("Lists up to 200 hosts that runbooks can target, with their names, environments and labels. Use these names in runbook inputs.")]
    public async Task<CallToolResult> ListHostsAsync(
        [Description("Filter by environment: dev, staging or prod.")] string? environment = null,
        [Description("Label conditions that must all match, e.g. role=web, site=fra|ams.")] string? label = null,
        [Description("Text to search for in host names and addresses.")] string? text = null)
    {
        var response = await api.GetAsync("/api/v1/hosts", ("environment", environment), ("label", label), ("text", text), ("limit", "200"));
        return response.IsSuccess
            ? ToolResultFactory.FromJson(new JsonArray([.. response.Json["items"]!.AsArray().Select(h => SummarizeHost(h!.AsObject()))]))
            : ToolResultFactory.FromErrorResponse(response);
    }

    private static JsonObject SummarizeHost(JsonObject host) => new()
    {
        ["name"] = ToolResultFactory.CloneProperty(host, "name"),
        ["environment"] = ToolResultFactory.CloneProperty(host, "environment"),
        ["address"] = ToolResultFactory.CloneProperty(host, "address"),
        ["labels"] = ToolResultFactory.CloneProperty(host, "labels"),
    };
}
