using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>The settings that must be the same on all servers of a role, or users get another answer from each.</summary>
internal static class SharedSettings
{
    private static readonly string[] Keys =
    [
        "PUBLIC_URL", "ISSUER", "JWKS", "AUDIENCE", "BUILT_IN_ACCOUNTS", "ADMIN_TENANT", "ADMINS", "ADMINS_ARE_AUDITORS", "CLAIMS", "CONSOLE:CLIENT_ID",
        "CLI:CLIENT_ID", "AGENTS", "PERSON_CLIENTS", "API:WORKER_ENROLLMENT", "POLICY:DATA", "OPA:URL", "VAULT:ADDRESS", "SAVED_COPIES", "TRIAL",
    ];

    /// <summary>Returns a digest by variable name, because a URL can contain a password.</summary>
    internal static ImmutableSortedDictionary<string, string> ComputeDigests(IConfiguration configuration) => Keys
        .SelectMany(key => configuration.GetSection(key).AsEnumerable())
        .Where(setting => !string.IsNullOrEmpty(setting.Value))
        .ToImmutableSortedDictionary(
            setting => "CAVRA_" + setting.Key.Replace(":", "__", StringComparison.Ordinal).ToUpperInvariant(),
            setting => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(setting.Value!)))[..8],
            StringComparer.Ordinal);
}
