using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Redaction;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Masks secrets in tool results by the same rules as in step output. An AI agent's model runs elsewhere and might retain what it reads.
/// </summary>
internal sealed class AgentRedaction(ApiSettings settings) : IDisposable
{
    private readonly Redactor _redactor = new(settings.Redaction);

    /// <summary>Creates a filter that masks secrets in the result of every tool call.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> Mask(McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        async (context, stop) => context.Services!.GetRequiredService<AgentRedaction>().Of(await next(context, stop));

    /// <inheritdoc/>
    public void Dispose() => _redactor.Dispose();

    private CallToolResult Of(CallToolResult answer)
    {
        if (answer.StructuredContent is { } structured) answer.StructuredContent = _redactor.Json(structured);
        // Only JSON blocks need masking. The other text blocks contain step output, which was masked before it was stored.
        foreach (var block in answer.Content.OfType<TextContentBlock>().Where(b => b.Text is ['{' or '[', ..]))
        {
            if (JsonNode.Parse(block.Text) is { } said && _redactor.Mask(said)) block.Text = said.ToJsonString(ToolAnswer.Readable);
        }

        return answer;
    }
}
