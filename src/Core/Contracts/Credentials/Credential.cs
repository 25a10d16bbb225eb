using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials;

/// <summary>Where a credential's value comes from.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<CredentialSource>))]
public enum CredentialSource
{
    /// <summary>The installation's sealed store.</summary>
    Local,

    /// <summary>A field of a secret in Vault's KV version 2 engine.</summary>
    VaultKv,

    /// <summary>A role of Vault's database engine: user and password made for each lease.</summary>
    VaultDatabase,
}

/// <summary>What is known of a credential for one environment: everything but its value.</summary>
public sealed record Credential : IVersioned
{
    /// <summary>Most characters of an id.</summary>
    public const int MaxId = 128;

#pragma warning disable CS1591 // docs/guides/credentials.md documents each field under the same name.
    public required string CredentialId { get; init; }

    /// <summary>The environment that this value is for; the name may have others for others.</summary>
    public required TargetEnvironment Scope { get; init; }

    /// <summary>A capability that the worker must have, or null.</summary>
    public string? Capability { get; init; }
    public required CredentialSource Source { get; init; }

    /// <summary>Vault: the engine's mount.</summary>
    public string? VaultMount { get; init; }

    /// <summary>Vault: the secret's path below the mount, or the database role.</summary>
    public string? VaultPath { get; init; }

    /// <summary>Vault KV: the field of the secret.</summary>
    public string? VaultField { get; init; }

    /// <summary>Rises with every put.</summary>
    public long Version { get; init; }
    public DateTimeOffset UpdatedAt { get; init; }
    public string UpdatedBy { get; init; } = "";
#pragma warning restore CS1591

    /// <summary>Whose it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <summary>Whether a text may be an id: a letter or digit first, then letters, digits, dot, dash, underscore.</summary>
    public static bool IsId(string text) =>
        text.Length is > 0 and <= MaxId
        && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
