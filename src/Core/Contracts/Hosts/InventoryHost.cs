using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts;

/// <summary>A machine that steps may act on over SSH: where it is, who logs in, and which key it must show.</summary>
public sealed record InventoryHost : INamed<InventoryHost>
{
    /// <summary>Most characters of a name.</summary>
    public const int MaxName = 128;

    /// <summary>Most hosts of a tenant.</summary>
    public const int MaxHosts = 10_000;

    /// <summary>Its name in runbooks, locks and reports; unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>Host name or IP address to connect to.</summary>
    public required string Address { get; init; }

    /// <summary>TCP port of its SSH server.</summary>
    public int Port { get; init; } = 22;

    /// <summary>Account that logs in there.</summary>
    public required string User { get; init; }

    /// <summary>Name of the inventory host to connect through, or null for a direct connection.</summary>
    public string? JumpHost { get; init; }

    /// <summary>Id of the credential that holds the private key, or null when the host cannot be reached by key yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether steps log in by a certificate of the tenant's SSH CA; no stored key is used then.</summary>
    public bool Certificate { get; init; }

    /// <summary>With <see cref="Certificate"/>: addresses and networks from which logins reach the host; null for all.</summary>
    public string? LoginFrom { get; init; }

    /// <summary>The program by which the account that logs in acts as another one there.</summary>
    public BecomeMethod BecomeMethod { get; init; }

    /// <summary>Id of the credential that holds the password which that program asks for, or null when it asks for none.</summary>
    public string? BecomeCredential { get; init; }

    /// <summary>Accepted host keys, each <c>TYPE BASE64</c>. Empty: no step connects before one is stored.</summary>
    public ImmutableArray<string> HostKeys { get; init; } = [];

    /// <summary>SHA-256 fingerprints of <see cref="HostKeys"/>, in the same order and in the form that OpenSSH shows.</summary>
    public ImmutableArray<string> HostKeyFingerprints => [.. HostKeys.Select(FingerprintOf)];

    /// <summary>What selectors match.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The one environment whose runs may act on it.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>Where it was imported from, or null when it was added by hand.</summary>
    public string? Source { get; init; }

    /// <summary>Since when its source no longer lists it. Such a host stays and is not selected.</summary>
    public DateTimeOffset? MissingSince { get; init; }

    /// <summary>Rises with every change.</summary>
    public long Version { get; init; }

    /// <summary>When it was changed last.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Who changed it last.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>Whose it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <inheritdoc/>
    public InventoryHost Stamped(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>The fingerprint of a public key <c>TYPE BASE64</c>; empty when its second part is not base64.</summary>
    public static string FingerprintOf(string key)
    {
        var blob = new byte[key.Length];
        return Convert.TryFromBase64String(key[(key.IndexOf(' ', StringComparison.Ordinal) + 1)..], blob, out var length)
            ? "SHA256:" + Convert.ToBase64String(SHA256.HashData(blob.AsSpan(0, length))).TrimEnd('=')
            : "";
    }

    /// <summary>Whether a text may be a name: a letter or digit first, then letters, digits, dot, dash, underscore.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
