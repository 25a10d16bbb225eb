using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// A response stream that writes tool results of several megabytes without large buffers. The MCP library copies each result several times
/// and escapes its text in one piece, which takes pooled buffers of about 50 times the text's length. A filter therefore replaces the large
/// parts of a result with random placeholders, and this stream writes the parts in their place.
/// </summary>
/// <remarks>The library writes each message with one call, so a placeholder never spans two writes.</remarks>
internal sealed class LargeToolResultStream(Stream response) : Stream
{
    private const int MinLargeTextLength = 64 * 1024;
    private const int SegmentLength = 16 * 1024;

    private readonly ConcurrentQueue<(byte[] Placeholder, Func<CancellationToken, Task> Write)> _parts = new();

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Handles a request with this stream as its response body.</summary>
    public static async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var response = context.Response.Body;
        await using var stream = new LargeToolResultStream(response);
        context.Response.Body = stream;
        try
        {
            await next(context);
        }
        finally
        {
            context.Response.Body = response;
        }
    }

    /// <summary>Creates the filter that removes the large parts. It must be the outermost filter, so that the others see the whole result.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> CreateToolCallFilter(
        McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        async (context, cancellationToken) =>
        {
            var result = await next(context, cancellationToken);
            if (result is { Content: [TextContentBlock { Text: { Length: >= MinLargeTextLength } text } block, ..], StructuredContent: { } json }
                && context.Services?.GetService<IHttpContextAccessor>()?.HttpContext?.Response.Body is LargeToolResultStream stream)
            {
                block.Text = stream.AddPart(token => stream.WriteTextAsync(text, token));
                result.StructuredContent = JsonSerializer.SerializeToElement(stream.AddPart(token => stream.WriteJsonAsync(json, token)));
            }

            return result;
        };

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (FindFirstPart(buffer.Span) is var (index, length, write) && write is not null)
        {
            await response.WriteAsync(buffer[..index], cancellationToken);
            await write(cancellationToken);
            buffer = buffer[(index + length)..];
        }

        await response.WriteAsync(buffer, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => response.FlushAsync(cancellationToken);

    public override void Flush() => response.Flush();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Returns a placeholder, which the caller must send as a JSON string.</summary>
    private string AddPart(Func<CancellationToken, Task> write)
    {
        var placeholder = RandomNumberGenerator.GetHexString(32);
        _parts.Enqueue((Encoding.ASCII.GetBytes($"\"{placeholder}\""), write));
        return placeholder;
    }

    private (int Index, int Length, Func<CancellationToken, Task>? Write) FindFirstPart(ReadOnlySpan<byte> message)
    {
        (int Index, int Length, Func<CancellationToken, Task>? Write) first = (int.MaxValue, 0, null);
        foreach (var (placeholder, write) in _parts)
        {
            if (message.IndexOf(placeholder) is >= 0 and var index && index < first.Index) first = (index, placeholder.Length, write);
        }

        return first;
    }

    private async Task WriteTextAsync(string text, CancellationToken cancellationToken)
    {
        await using var writer = new Utf8JsonWriter(response, new() { Encoder = ToolResultFactory.ReadableJsonOptions.Encoder });
        for (var start = 0; start < text.Length; start += SegmentLength)
        {
            var length = Math.Min(SegmentLength, text.Length - start);
            writer.WriteStringValueSegment(text.AsSpan(start, length), isFinalSegment: start + length == text.Length);
            await writer.FlushAsync(cancellationToken);
        }
    }

    // The JSON is not indented, so it has no line break that would end the server-sent event.
    private async Task WriteJsonAsync(JsonElement json, CancellationToken cancellationToken)
    {
        var segment = new byte[SegmentLength];
        for (int start = 0, total = JsonMarshal.GetRawUtf8Value(json).Length; start < total; start += SegmentLength)
        {
            var length = Math.Min(SegmentLength, total - start);
            JsonMarshal.GetRawUtf8Value(json).Slice(start, length).CopyTo(segment);
            await response.WriteAsync(segment.AsMemory(0, length), cancellationToken);
        }
    }
}
