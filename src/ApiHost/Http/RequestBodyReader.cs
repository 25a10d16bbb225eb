using System.Buffers;
using System.Text.Unicode;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Reads request bodies and validates their size, media type and UTF-8 encoding. JSON must have no duplicate properties, NUL characters or
/// unpaired surrogates, and a depth of at most 32. For an invalid body, the reader writes the error response and returns no data.
/// </summary>
internal static class RequestBodyReader
{
    public const int MaxBodyBytes = 1 << 20;

    private const int MaxDepth = 32;
    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = MaxDepth, AllowDuplicateProperties = false };
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = MaxDepth };

    /// <summary>
    /// Reads the body as a JSON object. Returns null after writing an error response. If the body is optional, a missing body is read as an
    /// empty object.
    /// </summary>
    /// <param name="writeError">Writes an error response from a code and a detail message. Defaults to <see cref="ProblemResponseWriter"/>.</param>
    public static async ValueTask<JsonDocument?> ReadJsonDocumentAsync(
        HttpContext context,
        bool optional = false,
        Func<HttpContext, ApiError, string, Task>? writeError = null,
        int maxBytes = MaxBodyBytes
    )
    {
        writeError ??= ProblemResponseWriter.WriteAsync;
        var bytes = await ReadValidatedBytesAsync(context, optional, IsJsonMediaType, writeError, maxBytes);
        if (bytes is null) return null;
        if (optional && bytes.Value.Length == 0) return JsonDocument.Parse("{}");
        var document = ParseStrictJson(bytes.Value, out var problem);
        if (document?.RootElement.ValueKind == JsonValueKind.Object) return document;
        document?.Dispose();
        await writeError(context, ApiError.MalformedBody, problem ?? "The body must be a JSON object.");
        return null;
    }

    /// <summary>
    /// Parses any JSON value with the same strict rules as a request body. Returns null and an error message if the JSON is invalid.
    /// </summary>
    public static JsonDocument? ParseStrictJson(ReadOnlyMemory<byte> json, out string? problem)
    {
        problem = null;
        try
        {
            ValidateEscapedStrings(json.Span);
            return JsonDocument.Parse(json, DocumentOptions);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            problem = "The body is not valid JSON: " + e.Message;
            return null;
        }
    }

    /// <summary>Reads the raw bytes of a JSON body and validates only their encoding. Returns null after writing an error response.</summary>
    public static ValueTask<ReadOnlyMemory<byte>?> ReadJsonBytesAsync(
        HttpContext context,
        bool optional,
        Func<HttpContext, ApiError, string, Task>? writeError = null
    ) => ReadValidatedBytesAsync(context, optional, IsJsonMediaType, writeError ?? ProblemResponseWriter.WriteAsync);

    /// <summary>
    /// Reads the body as text if <paramref name="isSupportedType"/> allows its media type. Returns null after writing an error response.
    /// </summary>
    public static async ValueTask<string?> ReadTextAsync(HttpContext context, Func<string, bool> isSupportedType)
    {
        var bytes = await ReadValidatedBytesAsync(context, optional: false, isSupportedType, ProblemResponseWriter.WriteAsync);
        if (bytes is null) return null;
        if (bytes.Value.Span.Contains((byte)0))
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.MalformedBody, "The body contains a NUL character.");
            return null;
        }

        return System.Text.Encoding.UTF8.GetString(bytes.Value.Span);
    }

    public static bool IsJsonMediaType(string mediaType) =>
        mediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
        || (mediaType.StartsWith("application/", StringComparison.OrdinalIgnoreCase)
            && mediaType.EndsWith("+json", StringComparison.OrdinalIgnoreCase));

    private static async ValueTask<ReadOnlyMemory<byte>?> ReadValidatedBytesAsync(
        HttpContext context,
        bool optional,
        Func<string, bool> isSupportedType,
        Func<HttpContext, ApiError, string, Task> writeError,
        int maxBytes = MaxBodyBytes
    )
    {
        var request = context.Request;
        if (request.ContentLength > maxBytes)
        {
            await writeError(context, ApiError.BodyTooLarge, $"The request body exceeds the limit of {maxBytes} bytes.");
            return null;
        }

        var hasNoBody =
            request.ContentLength == 0
            || (
                request.ContentLength is null
                && request.Headers.TransferEncoding.Count == 0
                && request.Protocol.StartsWith("HTTP/1", StringComparison.Ordinal)
            );
        if (!(optional && hasNoBody) && !IsSupportedContentType(request.ContentType, isSupportedType))
        {
            await writeError(context, ApiError.UnsupportedMediaType,
                $"This endpoint does not support the content type '{TruncateForMessage(request.ContentType)}'.");
            return null;
        }

        var bytes = await ReadToEndWithinLimitAsync(request, maxBytes);
        if (bytes is null)
        {
            await writeError(context, ApiError.BodyTooLarge, $"The request body exceeds the limit of {maxBytes} bytes.");
            return null;
        }

        if (Utf8.IsValid(bytes)) return bytes;
        await writeError(context, ApiError.MalformedBody, "The body is not valid UTF-8.");
        return null;
    }

    private static bool IsSupportedContentType(string? header, Func<string, bool> isSupportedType)
    {
        if (string.IsNullOrEmpty(header)) return false;
        var semicolon = header.IndexOf(';', StringComparison.Ordinal);
        if (!isSupportedType((semicolon < 0 ? header : header[..semicolon]).Trim())) return false;
        var charset = header.IndexOf("charset=", StringComparison.OrdinalIgnoreCase);
        return charset < 0 || header[(charset + 8)..].Trim(' ', '"').StartsWith("utf-8", StringComparison.OrdinalIgnoreCase);
    }

    private static async ValueTask<byte[]?> ReadToEndWithinLimitAsync(HttpRequest request, int maxBytes)
    {
        var reader = request.BodyReader;
        while (true)
        {
            var result = await reader.ReadAsync(request.HttpContext.RequestAborted);
            if (result.Buffer.Length > maxBytes)
            {
                reader.AdvanceTo(result.Buffer.End);
                return null;
            }

            if (result.IsCompleted)
            {
                var bytes = result.Buffer.ToArray();
                reader.AdvanceTo(result.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    // Escape sequences can encode NUL or an unpaired surrogate. Check them now, because `JsonDocument` decodes a string only when it is
    // read.
    private static void ValidateEscapedStrings(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read())
        {
            if (!reader.ValueIsEscaped || reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName)) continue;
            // `GetString` throws for an unpaired surrogate.
            if (reader.GetString()!.Contains('\0', StringComparison.Ordinal)) throw new JsonException("strings must not contain the NUL character.");
        }
    }

    private static string TruncateForMessage(string? text) => text is null ? "" : text.Length <= 100 ? text : text[..100];
}
