using System.Security.Cryptography;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Application.Hooks;

/// <summary>
/// Secrets of hooks. One that is only compared is random and stored as its SHA-256; one that signs bodies is needed whole and stored sealed
/// (AES-256-GCM) under a key that the installation's hosts share, bound to its hook.
/// </summary>
public sealed class HookSecrets(EvidenceKeys installation)
{
    /// <summary>Fewest characters of a secret that somebody brings.</summary>
    public const int Shortest = 16;

    /// <summary>Most characters of such a secret.</summary>
    public const int Longest = 500;

    private const string Purpose = "cavra hook secrets";

    /// <summary>Whether a source signs bodies; the others send the secret itself, as a bearer token or a basic password.</summary>
    public static bool SignsBodies(HookKind kind) => kind is HookKind.Grafana or HookKind.Pagerduty or HookKind.Jira or HookKind.Generic;

    /// <summary>A new secret: 256 random bits as text.</summary>
    public static string New() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>What is stored of a secret.</summary>
    public byte[] Store(Hook hook, string secret)
    {
        var plain = Encoding.UTF8.GetBytes(secret);
        return SignsBodies(hook.Kind) ? installation.Seal(Purpose, plain, Encoding.UTF8.GetBytes(hook.HookId)) : SHA256.HashData(plain);
    }

    /// <summary>Whether a text is the secret of a hook whose source sends it.</summary>
    public static bool IsSecret(StoredHook hook, string given) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(given)), hook.Secret);

    /// <summary>The HMAC-SHA256 of some bytes under the secret of a hook whose source signs.</summary>
    /// <exception cref="CryptographicException">Another installation's key sealed it.</exception>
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
