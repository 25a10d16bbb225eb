using System.Security.Cryptography;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Hooks;
using Microsoft.Net.Http.Headers;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>The result of verifying that a delivery comes from the hook's provider.</summary>
/// <param name="Problem">Why verification failed, or null if it succeeded.</param>
/// <param name="Key">A key that is equal only for duplicate deliveries, or null if the provider's signature cannot identify duplicates.</param>
/// <param name="SignedAt">The timestamp that the signature covers, if any.</param>
internal readonly record struct CheckedDelivery(string? Problem, string? Key = null, string? SignedAt = null);

/// <summary>Authenticates webhook deliveries with each provider's scheme (docs/guides/webhooks.md).</summary>
internal sealed class DeliveryCheck(HookSecrets secrets, TimeProvider time)
{
    /// <summary>The maximum difference between a signed timestamp and the server time.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Verifies the secret for providers that send it in the <c>Authorization</c> header. Returns an error message, or null if the secret
    /// is correct. Does not read the body.
    /// </summary>
    public static string? PasswordProblem(HttpRequest request, StoredHook hook)
    {
        if (PasswordOf(request) is not { } given)
            return "Send the webhook secret as a bearer token in the Authorization header, or as the basic authentication password.";
        return HookSecrets.IsSecret(hook, given) ? null : "The webhook secret is incorrect.";
    }

    public CheckedDelivery Signature(HttpRequest request, StoredHook hook, ReadOnlySpan<byte> body) => hook.Hook.Kind switch
    {
        // During secret rotation, PagerDuty sends one signature for each secret in this header.
        HookKind.Pagerduty => Of(request, hook, "X-PagerDuty-Signature", "v1=", null, "", body),
        HookKind.Jira => Of(request, hook, "X-Hub-Signature", "sha256=", null, "", body),
        HookKind.Grafana when request.Headers.ContainsKey("X-Grafana-Alerting-Timestamp") =>
            Of(request, hook, "X-Grafana-Alerting-Signature", "", "X-Grafana-Alerting-Timestamp", ":", body),
        // Without a timestamp, Grafana's reminders for an alert have identical bodies and signatures. Clear the key so that they are not
        // treated as duplicates.
        HookKind.Grafana => Of(request, hook, "X-Grafana-Alerting-Signature", "", null, "", body) with { Key = null },
        _ => Of(request, hook, "X-Cavra-Signature", "v1=", "X-Cavra-Timestamp", ".", body),
    };

    private CheckedDelivery Of(
        HttpRequest request, StoredHook hook, string header, string scheme, string? timeHeader, string separator, ReadOnlySpan<byte> body)
    {
        var signatures = request.Headers[header].ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (signatures.Length == 0) return new($"The delivery is not signed: the {header} header is missing.");
        var signedAt = timeHeader is null ? null : request.Headers[timeHeader].ToString();
        if (signedAt is not null && TimeProblem(signedAt, timeHeader!) is { } late) return new(late);
        var expected = secrets.Sign(hook, Encoding.UTF8.GetBytes(signedAt + (signedAt is null ? "" : separator)), body);
        return signatures.Any(s => IsEqual(s, scheme, expected))
            ? new(null, Convert.ToHexStringLower(expected), signedAt)
            : new($"The signature in {header} does not match the request body and the webhook secret.");
    }

    private static bool IsEqual(string signature, string scheme, byte[] expected)
    {
        var given = new byte[expected.Length];
        return signature.Length == scheme.Length + (2 * expected.Length) && signature.StartsWith(scheme, StringComparison.Ordinal)
            && Convert.FromHexString(signature.AsSpan(scheme.Length), given, out _, out _) == System.Buffers.OperationStatus.Done
            && CryptographicOperations.FixedTimeEquals(given, expected);
    }

    private string? TimeProblem(string signedAt, string header)
    {
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        if (!long.TryParse(signedAt, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            return $"{header} must be a Unix timestamp in seconds.";
        return seconds >= now - Tolerance.TotalSeconds && seconds <= now + Tolerance.TotalSeconds
            ? null
            : $"The delivery's {header} is {signedAt}, but the server time is {now}. "
                + $"They must be within {Tolerance.TotalMinutes} minutes of each other.";
    }

    private static string? PasswordOf(HttpRequest request)
    {
        string? header = request.Headers[HeaderNames.Authorization];
        if (header is null) return null;
        if (header.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase)) return header[7..].Trim();
        if (!header.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[6..].Trim(), bytes, out var length)) return null;
        var pair = Encoding.UTF8.GetString(bytes.AsSpan(0, length));
        var colon = pair.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? null : pair[(colon + 1)..];
    }
}
