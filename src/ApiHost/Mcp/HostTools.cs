using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for listing hosts.</summary>
[McpServerToolType]
internal sealed class HostTools(InnerRequests api)
{
    [McpServerTool(Name = "list_hosts", Title = "List hosts", ReadOnly = true, OpenWorld = false)]
    [Description("Lists up to 200 hosts that runbooks can target, with their names, environments and labels. Use these names in runbook inputs.")]
    public async Task<CallToolResult> List(
        [Description("Filter by environment: dev, staging or prod.")] string? environment = null,
        [Description("Label conditions that must all match, e.g. role=web, site=fra|ams.")] string? label = null,
        [Description("Text to search for in host names and addresses.")] string? text = null)
    {
        var answer = await api.Get("/api/v1/hosts", ("environment", environment), ("label", label), ("text", text), ("limit", "200"));
        return answer.IsGood
            ? ToolAnswer.Of(new JsonArray([.. answer.Json["items"]!.AsArray().Select(h => Shown(h!.AsObject()))]))
            : ToolAnswer.Refused(answer);
    }

    private static JsonObject Shown(JsonObject host) => new()
    {
        ["name"] = ToolAnswer.Copy(host, "name"),
        ["environment"] = ToolAnswer.Copy(host, "environment"),
        ["address"] = ToolAnswer.Copy(host, "address"),
        ["labels"] = ToolAnswer.Copy(host, "labels"),
    };
}
