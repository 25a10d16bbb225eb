namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>
/// Reads a request's idempotency key from the <c>Idempotency-Key</c> header or, for create requests, the <c>idempotency_key</c> body field.
/// A key has 1 to 255 visible ASCII characters.
/// </summary>
internal static class IdempotencyKey
{
    public const string Header = "Idempotency-Key";

    private const string Field = "idempotency_key";
    private const string Rule = "must be 1 to 255 visible ASCII characters";
    private const int MaxLength = 255;

    /// <summary>Reads the key from the body field. Validation errors are added to <paramref name="body"/>.</summary>
    public static string? In(JsonBody body)
    {
        var field = body.Text(Field, $"An alternative to the {Header} header", MaxLength);
        if (field is not null && !IsGood(field)) body.Fail(Field, Rule);
        return field;
    }

    /// <summary>
    /// Reads the key from the header, falling back to <paramref name="field"/>. Validation errors are added to <paramref name="body"/>.
    /// </summary>
    /// <param name="field">The key from the request body, if the endpoint accepts one. It must match the header if both are present.</param>
    public static string? Read(HttpContext context, JsonBody body, string? field = null)
    {
        var headers = context.Request.Headers[Header];
        if (headers.Count == 0) return field;
        if (headers.Count > 1 || headers[0] is not { } header || !IsGood(header))
        {
            body.Fail(Header, Rule);
            return null;
        }

        if (field is not null && field != header) body.Fail(Field, $"does not match the {Header} header");
        return header;
    }

    /// <summary>Returns true if the key has 1 to 255 visible ASCII characters.</summary>
    public static bool IsGood(string key) => key.Length is >= 1 and <= MaxLength && key.AsSpan().IndexOfAnyExceptInRange('!', '~') < 0;
}
