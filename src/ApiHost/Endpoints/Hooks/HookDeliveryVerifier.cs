using System.Security.Cryptography;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Hooks;
using Microsoft.Net.Http.Headers;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>The result of verifying that a delivery comes from the hook's provider.</summary>
/// <param name="Problem">Why verification failed, or null if it succeeded.</param>
/// <param name="DeduplicationKey">
/// A key that is equal only for duplicate deliveries, or null if the provider's signature cannot identify duplicates.
/// </param>
/// <param name="SignedAt">The timestamp that the signature covers, if any.</param>
internal readonly record struct DeliveryVerificationResult(string? Problem, string? DeduplicationKey = null, string? SignedAt = null);

/// <summary>Authenticates webhook deliveries with each provider's scheme (docs/guides/webhooks.md).</summary>
internal sealed class HookDeliveryVerifier(HookSecretProtector secrets, TimeProvider time)
{
    /// <summary>The maximum difference between a signed timestamp and the server time.</summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Verifies the secret for providers that send it in the <c>Authorization</c> header. Returns an error message, or null if the secret
    /// is correct. Does not read the body.
    /// </summary>
    public static string? VerifySharedSecret(HttpRequest request, StoredHook hook)
    {
        if (ReadAuthorizationSecret(request) is not { } providedSecret)
            return "Send the webhook secret as a bearer token in the Authorization header, or as the basic authentication password.";
        return HookSecretProtector.MatchesSecret(hook, providedSecret) ? null : "The webhook secret is incorrect.";
    }

    public DeliveryVerificationResult VerifySignature(HttpRequest request, StoredHook hook, ReadOnlySpan<byte> body) => hook.Hook.Kind switch
    {
        // During secret rotation, PagerDuty sends one signature for each secret in this header.
        HookKind.Pagerduty => VerifySignatureHeader(request, hook, "X-PagerDuty-Signature", "v1=", null, "", body),
        HookKind.Jira => VerifySignatureHeader(request, hook, "X-Hub-Signature", "sha256=", null, "", body),
        HookKind.Grafana when request.Headers.ContainsKey("X-Grafana-Alerting-Timestamp") =>
            VerifySignatureHeader(request, hook, "X-Grafana-Alerting-Signature", "", "X-Grafana-Alerting-Timestamp", ":", body),
        // Without a timestamp, Grafana's reminders for an alert have identical bodies and signatures. Clear the key so that they are not
        // treated as duplicates.
        HookKind.Grafana => VerifySignatureHeader(request, hook, "X-Grafana-Alerting-Signature", "", null, "", body) with { DeduplicationKey = null },
        _ => VerifySignatureHeader(request, hook, "X-Cavra-Signature", "v1=", "X-Cavra-Timestamp", ".", body),
    };

    private DeliveryVerificationResult VerifySignatureHeader(
        HttpRequest request, StoredHook hook, string signatureHeader, string signaturePrefix, string? timestampHeader, string separator,
        ReadOnlySpan<byte> body)
    {
        var signatures = request.Headers[signatureHeader].ToString()
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (signatures.Length == 0) return new($"The delivery is not signed: the {signatureHeader} header is missing.");
        var signedAt = timestampHeader is null ? null : request.Headers[timestampHeader].ToString();
        if (signedAt is not null && GetTimestampError(signedAt, timestampHeader!) is { } timestampError)
            return new(timestampError);
        var expected = secrets.ComputeSignature(hook, Encoding.UTF8.GetBytes(signedAt + (signedAt is null ? "" : separator)), body);
        return signatures.Any(s => MatchesSignature(s, signaturePrefix, expected))
            ? new(null, Convert.ToHexStringLower(expected), signedAt)
            : new($"The signature in {signatureHeader} does not match the request body and the webhook secret.");
    }

    private static bool MatchesSignature(string signature, string prefix, byte[] expected)
    {
        var actual = new byte[expected.Length];
        return signature.Length == prefix.Length + (2 * expected.Length) && signature.StartsWith(prefix, StringComparison.Ordinal)
            && Convert.FromHexString(signature.AsSpan(prefix.Length), actual, out _, out _) == System.Buffers.OperationStatus.Done
            && CryptographicOperations.FixedTimeEquals(actual, expected);
    }

    private string? GetTimestampError(string signedAt, string header)
    {
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        if (!long.TryParse(signedAt, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            return $"{header} must be a Unix timestamp in seconds.";
        return seconds >= now - MaxClockSkew.TotalSeconds && seconds <= now + MaxClockSkew.TotalSeconds
            ? null
            : $"The delivery's {header} is {signedAt}, but the server time is {now}. "
                + $"They must be within {MaxClockSkew.TotalMinutes} minutes of each other.";
    }

    private static string? ReadAuthorizationSecret(HttpRequest request)
    {
        string? header = request.Headers[HeaderNames.Authorization];
        if (header is null) return null;
        if (header.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase)) return header[7..].Trim();
        if (!header.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[6..].Trim(), bytes, out var length))
            return null;
        var userAndPassword = Encoding.UTF8.GetString(bytes.AsSpan(0, length));
        var colonIndex = userAndPassword.IndexOf(':', StringComparison.Ordinal);
        return colonIndex < 0 ? null : userAndPassword[(colonIndex + 1)..];
    }
}
