using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Assurance;

/// <summary>
/// Keeps secrets out of public documents by rejecting field names and values that look like secrets, at any depth, and reporting their
/// path. Secrets are rejected instead of redacted so that the sender learns about the leak.
/// </summary>
public static class SensitiveDataGuard
{
    /// <summary>The path prefix for a body's fields in error messages.</summary>
    public const string PayloadPath = "payload";

    private const string RedactedText = "REDACTED";

    private static readonly string[] SensitiveNames =
    [
        "api_key",
        "authorization",
        "client_secret",
        "password",
        "private_key",
        "secret",
        "signing_key",
        "token",
        "webhook_secret",
    ];

    // Matches GitHub tokens, Stripe keys, Slack tokens and PEM private keys.
    private static readonly Regex SensitiveValueRegex = new(
        @"\bgh[pousr]_[A-Za-z0-9_]{20,}\b|\bsk_(live|test)_[A-Za-z0-9_]{16,}\b|\bxox[baprs]-[A-Za-z0-9-]{16,}\b|-----BEGIN [A-Z ]*PRIVATE KEY-----",
        RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture);

    /// <summary>Returns an error message for the first sensitive field name or value in the body, or null if there is none.</summary>
    /// <param name="body">A JSON object.</param>
    /// <param name="identifiers">The fields that are reported by their own name, without the <see cref="PayloadPath"/> prefix.</param>
    public static string? FindViolationInBody(JsonElement body, params ReadOnlySpan<string> identifiers)
    {
        foreach (var field in body.EnumerateObject())
        {
            var problem = identifiers.Contains(field.Name) ? FindViolationInValue(field.Value, field.Name) : FindViolationInField(field, PayloadPath);
            if (problem is not null) return problem;
        }

        return null;
    }

    /// <summary>Returns an error message for the first sensitive field name or value in a JSON value, or null if there is none.</summary>
    public static string? FindViolationInValue(JsonElement value, string path)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var field in value.EnumerateObject())
                {
                    var problem = FindViolationInField(field, path);
                    if (problem is not null) return problem;
                }

                return null;
            case JsonValueKind.Array:
                var index = 0;
                foreach (var item in value.EnumerateArray())
                {
                    var problem = FindViolationInValue(item, $"{path}[{index++}]");
                    if (problem is not null) return problem;
                }

                return null;
            case JsonValueKind.String:
                return FindViolationInText(value.GetString()!, path);
            default:
                return null;
        }
    }

    /// <summary>Returns an error message if the text looks like it contains a secret, or null otherwise.</summary>
    public static string? FindViolationInText(string text, string path) =>
        SensitiveValueRegex.IsMatch(text)
            ? $"sensitive value is not allowed here: {path}"
            : null;

    /// <summary>Redacts the addresses of notification providers from delivery requests and their error messages, at any depth.</summary>
    public static void RedactProviderAddresses(JsonNode? document)
    {
        if (document is JsonArray items)
        {
            foreach (var item in items) RedactProviderAddresses(item);
        }
        else if (document is JsonObject fields)
        {
            if (fields["request"] is JsonObject request && request["url"]?.GetValue<string>() is { } url)
            {
                request["url"] = RedactedText;
                if (fields["error"]?.GetValue<string>() is { } error && Uri.TryCreate(url, UriKind.Absolute, out var address))
                    fields["error"] = string.Join(' ', error.Split(' ').Select(word => IsHostOrIpAddress(word, address.Host) ? RedactedText : word));
            }

            foreach (var (_, value) in fields) RedactProviderAddresses(value);
        }
    }

    private static bool IsHostOrIpAddress(string word, string host) =>
        word.Contains(host, StringComparison.OrdinalIgnoreCase)
        || (word.AsSpan().IndexOfAny('.', ':') > 0 && IPEndPoint.TryParse(word.AsSpan().Trim(",;()"), out _));

    private static string? FindViolationInField(JsonProperty field, string path)
    {
        var name = field.Name.ToLowerInvariant();
        var fieldPath = $"{path}.{(field.Name.Length <= 100 ? field.Name : field.Name[..100])}";
        return Array.Exists(SensitiveNames, part => name.Contains(part, StringComparison.Ordinal))
            ? $"sensitive field is not allowed here: {fieldPath}"
            : FindViolationInValue(field.Value, fieldPath);
    }
}
