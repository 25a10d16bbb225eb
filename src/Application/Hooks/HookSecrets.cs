using System.Security.Cryptography;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Application.Hooks;

/// <summary>
/// Generates, stores and checks webhook secrets. A secret that is only compared is random and is stored as its SHA-256 hash. A signing
/// secret must be recoverable, so it is encrypted (AES-256-GCM) with a key that all servers share and is bound to its webhook.
/// </summary>
public sealed class HookSecrets(EvidenceKeys installation)
{
    /// <summary>The minimum length of a user-supplied secret.</summary>
    public const int Shortest = 16;

    /// <summary>The maximum length of a user-supplied secret.</summary>
    public const int Longest = 500;

    private const string Purpose = "cavra hook secrets";

    /// <summary>
    /// Returns whether the provider signs request bodies. Other providers send the secret itself, as a bearer token or a basic
    /// authentication password.
    /// </summary>
    public static bool SignsBodies(HookKind kind) => kind is HookKind.Grafana or HookKind.Pagerduty or HookKind.Jira or HookKind.Generic;

    /// <summary>Generates a secret of 256 random bits, hex-encoded.</summary>
    public static string New() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Returns the stored form of a secret: ciphertext for a signing secret, or a SHA-256 hash otherwise.</summary>
    public byte[] Store(Hook hook, string secret)
    {
        var plain = Encoding.UTF8.GetBytes(secret);
        return SignsBodies(hook.Kind) ? installation.Seal(Purpose, plain, Encoding.UTF8.GetBytes(hook.HookId)) : SHA256.HashData(plain);
    }

    /// <summary>Returns whether the presented value matches the webhook's secret. Applies to providers that send the secret itself.</summary>
    public static bool IsSecret(StoredHook hook, string given) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(given)), hook.Secret);

    /// <summary>Computes the HMAC-SHA256 of the prefix and body with the webhook's signing secret.</summary>
    /// <exception cref="CryptographicException">The secret was encrypted with another installation's key.</exception>
    public byte[] Sign(StoredHook hook, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> body)
    {
        var plain = installation.Open(Purpose, hook.Secret, Encoding.UTF8.GetBytes(hook.Hook.HookId));
        try
        {
            using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, plain);
            hash.AppendData(prefix);
            hash.AppendData(body);
            return hash.GetHashAndReset();
        }
        finally
        {
            CryptographicOperations.ZeroMemory(plain);
        }
    }
}
