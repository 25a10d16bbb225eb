using System.Buffers;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Writes tool results of several megabytes with fewer temporary buffers. The MCP library serializes each result twice and escapes its text
/// in one piece, which takes pooled buffers of about 50 times the text's length. The first filter therefore removes the large parts from the
/// result, and the second filter puts them into the outgoing message.
/// </summary>
internal static class LargeToolResultWriter
{
    private const int MinLargeTextLength = 64 * 1024;
    private const int SegmentLength = 4096;

    /// <summary>Creates the filter that removes the large parts. It must be the outermost filter, so that the others see the whole result.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> CreateToolCallFilter(
        McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        async (context, cancellationToken) =>
        {
            var result = await next(context, cancellationToken);
            if (result is { Content: [TextContentBlock { Text.Length: >= MinLargeTextLength } block, ..], StructuredContent: { } structured }
                && structured.ValueKind == JsonValueKind.Object && FindHttpContext(context) is { } http)
            {
                http.Features.Set(new RemovedParts(context.JsonRpcRequest.Id, block.Text, structured));
                (block.Text, result.StructuredContent) = ("", null);
            }

            return result;
        };

    /// <summary>Creates the filter that restores the large parts.</summary>
    public static McpMessageHandler CreateOutgoingFilter(McpMessageHandler next) => (context, cancellationToken) =>
    {
        if (context.JsonRpcMessage is JsonRpcResponse { Result: { } result } response
            && FindHttpContext(context)?.Features.Get<RemovedParts>() is { } parts && parts.RequestId == response.Id)
        {
            result["content"]![0]!["text"] = JsonValue.Create(ToUtf8Element(parts.Text));
            result["structuredContent"] = JsonObject.Create(parts.StructuredContent);
        }

        return next(context, cancellationToken);
    };

    private static HttpContext? FindHttpContext(MessageContext context) => context.Services?.GetService<IHttpContextAccessor>()?.HttpContext;

    // A string node would be escaped as UTF-16, which takes buffers of more than twice the size.
    private static JsonElement ToUtf8Element(ReadOnlySpan<char> text)
    {
        var json = new ArrayBufferWriter<byte>(text.Length + (text.Length / 2));
        using (var writer = new Utf8JsonWriter(json, new() { Encoder = ToolResultFactory.ReadableJsonOptions.Encoder }))
        {
            for (; text.Length > SegmentLength; text = text[SegmentLength..])
                writer.WriteStringValueSegment(text[..SegmentLength], isFinalSegment: false);
            writer.WriteStringValueSegment(text, isFinalSegment: true);
        }

        return JsonElement.Parse(json.WrittenSpan);
    }

    private sealed record RemovedParts(RequestId RequestId, string Text, JsonElement StructuredContent);
}
