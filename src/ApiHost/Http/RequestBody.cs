using System.Buffers;
using System.Text.Unicode;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Reads bodies: bounded, of one media type, whole UTF-8, and for JSON strictly: no duplicate names, no NUL, no half surrogate, depth at most 32.
/// What is wrong is answered before the caller sees anything.
/// </summary>
internal static class RequestBody
{
    /// <summary>Most bytes of a body.</summary>
    public const int Limit = 1 << 20;

    private const int MaxDepth = 32;
    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = MaxDepth, AllowDuplicateProperties = false };
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = MaxDepth };

    /// <summary>The body as a JSON object; null when a problem was answered. An absent body is an empty object where allowed.</summary>
    /// <param name="refuse">Answers a problem by its code and detail; <see cref="ProblemAnswer"/> unless given.</param>
    public static async ValueTask<JsonBody?> Object(
        HttpContext context,
        bool optional = false,
        Func<HttpContext, ApiError, string, Task>? refuse = null
    )
    {
        refuse ??= ProblemAnswer.Write;
        var bytes = await Read(context, optional, IsJson, refuse);
        if (bytes is null) return null;
        if (optional && bytes.Value.Length == 0) return JsonBody.Empty;
        var document = Parse(bytes.Value, out var problem);
        if (document?.RootElement.ValueKind == JsonValueKind.Object) return new JsonBody(document, context);
        document?.Dispose();
        await refuse(context, ApiError.MalformedBody, problem ?? "The body must be a JSON object.");
        return null;
    }

    /// <summary>Any JSON value, read as strictly as every body; null with the problem when it is none.</summary>
    public static JsonDocument? Parse(ReadOnlyMemory<byte> json, out string? problem)
    {
        problem = null;
        try
        {
            Screen(json.Span);
            return JsonDocument.Parse(json, DocumentOptions);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            problem = "The body is not valid JSON: " + e.Message;
            return null;
        }
    }

    /// <summary>The bytes of a JSON body, not looked into but for their encoding; null when a problem was answered.</summary>
    public static ValueTask<ReadOnlyMemory<byte>?> Bytes(
        HttpContext context,
        bool optional,
        Func<HttpContext, ApiError, string, Task>? refuse = null
    ) => Read(context, optional, IsJson, refuse ?? ProblemAnswer.Write);

    /// <summary>The body as text of one of several media types; null when a problem was answered.</summary>
    public static async ValueTask<string?> Text(HttpContext context, Func<string, bool> accepts)
    {
        var bytes = await Read(context, optional: false, accepts, ProblemAnswer.Write);
        if (bytes is null) return null;
        if (bytes.Value.Span.Contains((byte)0))
        {
            await ProblemAnswer.Write(context, ApiError.MalformedBody, "The body contains a NUL character.");
            return null;
        }

        return System.Text.Encoding.UTF8.GetString(bytes.Value.Span);
    }

    /// <summary>Whether a media type is JSON.</summary>
    public static bool IsJson(string type) =>
        type.Equals("application/json", StringComparison.OrdinalIgnoreCase)
        || (type.StartsWith("application/", StringComparison.OrdinalIgnoreCase) && type.EndsWith("+json", StringComparison.OrdinalIgnoreCase));

    private static async ValueTask<ReadOnlyMemory<byte>?> Read(
        HttpContext context,
        bool optional,
        Func<string, bool> accepts,
        Func<HttpContext, ApiError, string, Task> refuse
    )
    {
        var request = context.Request;
        if (request.ContentLength > Limit)
        {
            await refuse(context, ApiError.BodyTooLarge, $"The request body exceeds the limit of {Limit} bytes.");
            return null;
        }

        var none =
            request.ContentLength == 0
            || (
                request.ContentLength is null
                && request.Headers.TransferEncoding.Count == 0
                && request.Protocol.StartsWith("HTTP/1", StringComparison.Ordinal)
            );
        if (!(optional && none) && !AcceptsType(request.ContentType, accepts))
        {
            await refuse(context, ApiError.UnsupportedMediaType,
                $"This endpoint does not support the content type '{Bounded(request.ContentType)}'.");
            return null;
        }

        var bytes = await ReadAll(request);
        if (bytes is null)
        {
            await refuse(context, ApiError.BodyTooLarge, $"The request body exceeds the limit of {Limit} bytes.");
            return null;
        }

        if (Utf8.IsValid(bytes)) return bytes;
        await refuse(context, ApiError.MalformedBody, "The body is not valid UTF-8.");
        return null;
    }

    private static bool AcceptsType(string? header, Func<string, bool> accepts)
    {
        if (string.IsNullOrEmpty(header)) return false;
        var semicolon = header.IndexOf(';', StringComparison.Ordinal);
        if (!accepts((semicolon < 0 ? header : header[..semicolon]).Trim())) return false;
        var charset = header.IndexOf("charset=", StringComparison.OrdinalIgnoreCase);
        return charset < 0 || header[(charset + 8)..].Trim(' ', '"').StartsWith("utf-8", StringComparison.OrdinalIgnoreCase);
    }

    private static async ValueTask<byte[]?> ReadAll(HttpRequest request)
    {
        var reader = request.BodyReader;
        while (true)
        {
            var read = await reader.ReadAsync(request.HttpContext.RequestAborted);
            if (read.Buffer.Length > Limit)
            {
                reader.AdvanceTo(read.Buffer.End);
                return null;
            }

            if (read.IsCompleted)
            {
                var bytes = read.Buffer.ToArray();
                reader.AdvanceTo(read.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    // Escapes can spell what no text may hold; JsonDocument would only notice when the value is read.
    private static void Screen(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read())
        {
            if (!reader.ValueIsEscaped || reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName)) continue;
            // GetString throws for half a surrogate pair.
            if (reader.GetString()!.Contains('\0', StringComparison.Ordinal)) throw new JsonException("strings must not contain the NUL character.");
        }
    }

    private static string Bounded(string? text) => text is null ? "" : text.Length <= 100 ? text : text[..100];
}
