using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials;

/// <summary>Where a credential's value comes from.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<CredentialSource>))]
public enum CredentialSource
{
    /// <summary>The instance's own encrypted credential store.</summary>
    Local,

    /// <summary>A field of a secret in Vault's KV version 2 engine.</summary>
    VaultKv,

    /// <summary>A role in Vault's database engine, which generates a user name and password for each lease.</summary>
    VaultDatabase,
}

/// <summary>The metadata of a credential in one environment. It never includes the value.</summary>
public sealed record Credential : IVersioned
{
    public const int MaxIdLength = 128;

    public required string CredentialId { get; init; }

    /// <summary>The environment that this value applies to. The same credential ID can have different values in other environments.</summary>
    public required TargetEnvironment Scope { get; init; }

    /// <summary>A capability that the worker must have, or null.</summary>
    public string? Capability { get; init; }
    public required CredentialSource Source { get; init; }

    /// <summary>The mount path of the Vault engine.</summary>
    public string? VaultMount { get; init; }

    /// <summary>The Vault secret's path under the mount, or the database role.</summary>
    public string? VaultPath { get; init; }

    /// <summary>The field to read from a Vault KV secret.</summary>
    public string? VaultField { get; init; }

    /// <summary>The version number, which increases each time the credential is saved.</summary>
    public long Version { get; init; }
    public DateTimeOffset UpdatedAt { get; init; }
    public string UpdatedBy { get; init; } = "";

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <summary>
    /// Returns true if the text starts with a letter or digit and contains only letters, digits, dots, hyphens and underscores.
    /// </summary>
    public static bool IsValidId(string text) =>
        text.Length is > 0 and <= MaxIdLength
        && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
