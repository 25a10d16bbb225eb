using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Hosts;

/// <summary>A machine that steps can target over SSH, with its address, login user and accepted host keys.</summary>
public sealed record InventoryHost : IInventoryTarget, IRegistryItem<InventoryHost>
{
    public const int MaxNameLength = 128;

    public const int MaxHostsPerTenant = 10_000;

    /// <summary>The name used in runbooks, locks and reports, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>Host name or IP address to connect to.</summary>
    public required string Address { get; init; }

    /// <summary>The TCP port of the host's SSH server.</summary>
    public int Port { get; init; } = 22;

    /// <summary>The user to log in as.</summary>
    public required string User { get; init; }

    /// <summary>Name of the inventory host to connect through, or null for a direct connection.</summary>
    public string? JumpHost { get; init; }

    /// <summary>The ID of the credential that holds the private key; null if key-based login is not set up yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether steps log in with a certificate from the tenant's SSH CA instead of a stored key.</summary>
    public bool Certificate { get; init; }

    /// <summary>With <see cref="Certificate"/>, the IP addresses and networks that logins may come from; null allows any source.</summary>
    public string? LoginFrom { get; init; }

    /// <summary>The SSH key exchange algorithms to offer, comma-separated and in order of preference; null uses OpenSSH's default.</summary>
    public string? KeyExchange { get; init; }

    /// <summary>Whether SSH steps get the environment variables that the user's login profile exports, such as <c>PATH</c>.</summary>
    public bool LoginProfile { get; init; }

    /// <summary>The program that the login user runs to switch to another user.</summary>
    public BecomeMethod BecomeMethod { get; init; }

    /// <summary>The ID of the credential that holds the password for switching users; null if no password is needed.</summary>
    public string? BecomeCredential { get; init; }

    /// <summary>The accepted host keys, each as <c>TYPE BASE64</c>. Steps cannot connect until at least one key is stored.</summary>
    public ImmutableArray<string> HostKeys { get; init; } = [];

    /// <summary>SHA-256 fingerprints of <see cref="HostKeys"/>, in the same order and in the form that OpenSSH shows.</summary>
    public ImmutableArray<string> HostKeyFingerprints => [.. HostKeys.Select(ComputeKeyFingerprint)];

    /// <summary>The network segment of the workers that can reach the host, or null if Cavra finds one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>The labels that host selectors match against.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The only environment whose runs may target this host.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The origin that the host was imported from; null if it was added manually.</summary>
    public string? Source { get; init; }

    /// <summary>When the host disappeared from its import origin. A missing host stays in the inventory but is not selected.</summary>
    public DateTimeOffset? MissingSince { get; init; }

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>When the host was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the host.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    string IInventoryTarget.Kind => TargetKindNames.Host;

    /// <inheritdoc/>
    public ImmutableArray<string> ListIdentities() =>
        [string.Create(CultureInfo.InvariantCulture, $"{Address.ToLowerInvariant()} {Port} {JumpHost}"), .. HostKeyFingerprints];

    /// <summary>Lists only the host keys, because another machine can get the address.</summary>
    public ImmutableArray<string> ListLastingIdentities() => HostKeyFingerprints;

    /// <inheritdoc/>
    public InventoryHost WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>
    /// Returns the SHA-256 fingerprint of a <c>TYPE BASE64</c> public key, or an empty string if the key data is not valid Base64.
    /// </summary>
    public static string ComputeKeyFingerprint(string key)
    {
        var blob = new byte[key.Length];
        return Convert.TryFromBase64String(key[(key.IndexOf(' ', StringComparison.Ordinal) + 1)..], blob, out var length)
            ? "SHA256:" + Convert.ToBase64String(SHA256.HashData(blob.AsSpan(0, length))).TrimEnd('=')
            : "";
    }

    /// <summary>
    /// Returns true if the text starts with a letter or digit and contains only letters, digits, dots, hyphens and underscores.
    /// </summary>
    public static bool IsValidName(string text) =>
        text.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
