using System.Security.Cryptography;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Application.Hooks;

/// <summary>
/// Generates, stores and checks webhook secrets. A secret that is only compared is random and is stored as its SHA-256 hash. A signing
/// secret must be recoverable, so it is encrypted (AES-256-GCM) with a key that all servers share and is bound to its webhook.
/// </summary>
public sealed class HookSecretProtector(EvidenceKeyRing installationKeys)
{
    /// <summary>The minimum length of a user-supplied secret.</summary>
    public const int MinLength = 16;

    /// <summary>The maximum length of a user-supplied secret.</summary>
    public const int MaxLength = 500;

    private const string Purpose = "cavra hook secrets";

    /// <summary>
    /// Returns whether the provider signs request bodies. Other providers send the secret itself, as a bearer token or a basic
    /// authentication password.
    /// </summary>
    public static bool UsesBodySignature(HookKind kind) => kind is HookKind.Grafana or HookKind.Pagerduty or HookKind.Jira or HookKind.Generic;

    /// <summary>Generates a secret of 256 random bits, hex-encoded.</summary>
    public static string GenerateSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Returns the stored form of a secret: ciphertext for a signing secret, or a SHA-256 hash otherwise.</summary>
    public byte[] ProtectSecret(Hook hook, string secret)
    {
        var plain = Encoding.UTF8.GetBytes(secret);
        return UsesBodySignature(hook.Kind) ? installationKeys.Encrypt(Purpose, plain, Encoding.UTF8.GetBytes(hook.HookId)) : SHA256.HashData(plain);
    }

    /// <summary>Returns whether the presented value matches the webhook's secret. Applies to providers that send the secret itself.</summary>
    public static bool MatchesSecret(StoredHook hook, string presented) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(presented)), hook.Secret);

    /// <summary>Computes the HMAC-SHA256 of the prefix and body with the webhook's signing secret.</summary>
    /// <exception cref="CryptographicException">The secret was encrypted with another installation's key.</exception>
    public byte[] ComputeSignature(StoredHook hook, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> body)
    {
        var plain = installationKeys.Decrypt(Purpose, hook.Secret, Encoding.UTF8.GetBytes(hook.Hook.HookId));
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
