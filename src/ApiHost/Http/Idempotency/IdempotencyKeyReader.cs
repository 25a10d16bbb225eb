using Cavra.Actors.Application.Validation;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>
/// Reads a request's idempotency key from the <c>Idempotency-Key</c> header or, for create requests, the <c>idempotency_key</c> body field.
/// A key has 1 to 255 visible ASCII characters.
/// </summary>
internal static class IdempotencyKeyReader
{
    public const string HeaderName = "Idempotency-Key";
    public const string InvalidKeyMessage = "must be 1 to 255 visible ASCII characters";
    public const int MaxLength = 255;

    private const string BodyFieldName = "idempotency_key";

    /// <summary>Returns the key with the digest of the request, or null if it has no key. A key in the body must match the header.</summary>
    public static IdempotencyMark? ReadMark(HttpContext context, JsonElement body, FieldErrors errors)
    {
        var hasBodyKey = body.TryGetProperty(BodyFieldName, out var field) && field.ValueKind == JsonValueKind.String;
        var bodyKey = hasBodyKey ? field.GetString() : null;
        var headers = context.Request.Headers[HeaderName];
        var header = headers.Count == 0 ? null : headers[0] ?? "";
        if (headers.Count > 1 || (header is not null && !IsValidKey(header))) errors.Fail(HeaderName, InvalidKeyMessage);
        else if (header is not null && hasBodyKey && bodyKey != header) errors.Fail(BodyFieldName, $"does not match the {HeaderName} header");
        if ((header ?? bodyKey) is not { } key) return null;
        return new(key, RequestDigest.Compute(body), $"{context.Request.Method} {context.Request.Path}");
    }

    /// <summary>Returns true if the key has 1 to 255 visible ASCII characters.</summary>
    public static bool IsValidKey(string key) => key.Length is >= 1 and <= MaxLength && key.AsSpan().IndexOfAnyExceptInRange('!', '~') < 0;
}
