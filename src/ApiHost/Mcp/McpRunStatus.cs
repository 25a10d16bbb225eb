using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>A run's status before it becomes a tool result.</summary>
/// <param name="Summary">The JSON of the result. It is empty if the run could not be read.</param>
/// <param name="Outputs">The blocks of program output.</param>
internal sealed record McpRunStatus(JsonObject Summary, List<CallToolResult> Outputs)
{
    public string? State => Summary["state"]?.ToString();

    private CallToolResult? Error { get; init; }

    public static McpRunStatus FromError(InProcessResponse response) => new([], []) { Error = ToolResultFactory.FromErrorResponse(response) };

    public CallToolResult ToResult() => Error ?? ToolResultFactory.FromJson(Summary, Outputs);
}
