using System.Text.RegularExpressions;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Builds the exception for a failed Vault response, quoting Vault's reason as a single truncated, redacted line.</summary>
internal static partial class VaultErrorReader
{
    private const int MaxBodyBytes = 16 * 1024;
    private const int MaxReasonLength = 400;
    private const string Mask = "***";

    /// <summary>Creates an exception from the response's <c>errors</c> and <c>request_id</c> fields.</summary>
    internal static async Task<VaultException> ReadExceptionAsync(
        HttpRequestMessage request, HttpResponseMessage response, string operation, CancellationToken cancellationToken)
    {
        var body = new byte[MaxBodyBytes];
        await using var stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        var length = await stream.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, cancellationToken);
        var (errors, requestId) = ParseErrorBody(body.AsMemory(0, length));
        var token = request.Headers.TryGetValues("X-Vault-Token", out var tokens) ? tokens.FirstOrDefault() : null;
        var path = request.RequestUri!.AbsolutePath;
        var isLogin = path.StartsWith("/v1/auth/", StringComparison.Ordinal) && !path.StartsWith("/v1/auth/token/", StringComparison.Ordinal);
        var reason = RedactErrorText(errors, token, mayQuoteSecret: isLogin || path.Contains("/creds/", StringComparison.Ordinal));
        var status = (int)response.StatusCode;
        return new VaultException(FormatErrorMessage(operation, status, reason, isLogin), status) { RequestId = requestId };
    }

    private static (string Errors, string? RequestId) ParseErrorBody(ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object) return ("", null);
            var errors = root.TryGetProperty("errors", out var list) && list.ValueKind == JsonValueKind.Array
                ? string.Join("; ", list.EnumerateArray().Where(e => e.ValueKind == JsonValueKind.String).Select(e => e.GetString()))
                : "";
            var hasId = root.TryGetProperty("request_id", out var id) && id.ValueKind == JsonValueKind.String && id.TryGetGuid(out _);
            return (errors, hasId ? id.GetString() : null);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The body is not JSON. It may be a proxy's error page or may be truncated.
            return ("", null);
        }
    }

    /// <summary>Removes secrets from Vault's error text and reduces it to one line of limited length.</summary>
    /// <param name="mayQuoteSecret">Whether the call sends or creates a secret that a plugin could echo without a recognizable keyword.</param>
    private static string RedactErrorText(string errors, string? token, bool mayQuoteSecret)
    {
        if (errors.Length == 0) return "";
        if (token is { Length: > 0 }) errors = errors.Replace(token, Mask, StringComparison.Ordinal);
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var text = ErrorCountPrefixRegex().Replace(redactor.MaskText(errors), "").Replace("\n\t* ", "; ", StringComparison.Ordinal);
        text = WhitespaceRegex().Replace(text, " ").Trim();
        if (mayQuoteSecret) text = LongWordRegex().Replace(text, word => IsPlainName(word.Value) ? word.Value : Mask);
        return text.Length <= MaxReasonLength ? text : string.Concat(text.EnumerateRunes().Take(MaxReasonLength)) + "...";
    }

    private static bool IsPlainName(string word) => !word.Any(char.IsAsciiDigit) && !word.Skip(1).Any(char.IsAsciiLetterUpper);

    private static string FormatErrorMessage(string operation, int status, string reason, bool isLogin)
    {
        var code = reason.Length > 0 ? $"({status}: {reason})" : $"({status})";
        return status switch
        {
            400 or 403 when isLogin => $"Vault refused the login {code}: check the role and the secret file",
            403 => $"{operation}: Vault denied the request {code}: the role's policy does not allow it, or the token has expired",
            404 => $"{operation}: path not found in Vault {code}",
            429 => $"{operation}: Vault is in standby mode or is rate limiting requests {code}",
            503 => $"{operation}: Vault is sealed or not ready {code}",
            _ => $"{operation}: Vault returned {status}{(reason.Length > 0 ? ": " + reason : "")}",
        };
    }

    [GeneratedRegex(@"\d+ errors? occurred:\s+\* ", RegexOptions.NonBacktracking)]
    private static partial Regex ErrorCountPrefixRegex();

    [GeneratedRegex(@"[\s\p{Cc}\p{Cf}]+", RegexOptions.NonBacktracking)]
    private static partial Regex WhitespaceRegex();

    [GeneratedRegex("""[^\s"'`,;:()]{16,}""", RegexOptions.NonBacktracking)]
    private static partial Regex LongWordRegex();
}
