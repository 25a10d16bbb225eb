using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Accounts;

/// <summary>The kind of client that uses a service account.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AccountKind>))]
public enum AccountKind
{
    /// <summary>A program.</summary>
    Account,

    /// <summary>An AI agent.</summary>
    Agent,
}

/// <summary>
/// An identity for a program or an AI agent (docs/guides/sign-in.md). A service account can start runs within its limits but can
/// never approve or reject them.
/// </summary>
public sealed record ServiceAccount : IRegistryItem<ServiceAccount>
{
    /// <summary>The prefix of a service account's subject. A person's name must not start with this prefix.</summary>
    public const string SubjectPrefix = "account:";

    public const int MaxNameLength = 64;

    public const int MaxAccountsPerTenant = 1000;

    /// <summary>The default daily limit on runs started by an AI agent.</summary>
    public const int DefaultAiAgentStartsPerDay = 50;

    /// <summary>By default, a new account with a daily limit can read this many times as often.</summary>
    public const int DefaultReadsPerStart = 20;

    /// <summary>The account name, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>The kind of client that uses the account.</summary>
    public required AccountKind Kind { get; init; }

    /// <summary>The person responsible for the account. The owner cannot approve runs that the account starts.</summary>
    public required string Owner { get; init; }

    /// <summary>The team to contact about the account. Informational only.</summary>
    public string? Team { get; init; }

    /// <summary>The purpose of the account.</summary>
    public string? Description { get; init; }

    /// <summary>The account's roles: <c>viewer</c>, <c>operator</c>, or both.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>
    /// The runbooks that the account may run, as IDs or ID prefixes such as <c>rb-disk-*</c>. An empty list allows all runbooks.
    /// </summary>
    public ImmutableArray<string> Runbooks { get; init; } = [];

    /// <summary>The environments in which the account may start runs. An empty list allows all environments.</summary>
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    /// <summary>When the account expires; null if it never expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Whether the account's tokens are accepted.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>The reason the account was disabled.</summary>
    public string? DisabledReason { get; init; }

    /// <summary>The maximum number of runs that the account may start in 24 hours; null for no limit.</summary>
    public int? StartsPerDay { get; init; }

    /// <summary>The maximum number of runs that may target a single host in 24 hours; null for no limit.</summary>
    public int? StartsPerHostPerDay { get; init; }

    /// <summary>The maximum number of proven reads in 24 hours. If it is absent, reads count like other runs (additive).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ReadsPerDay { get; init; }

    /// <summary>Whether the account can start only runs that are proven to change nothing. Default: false (additive).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadOnly { get; init; }

    /// <summary>The number of runs that the account started in the last 24 hours, without undos and separately limited reads.</summary>
    public int StartsInLastDay { get; init; }

    /// <summary>The account's active tokens and its most recent expired or revoked tokens, newest first.</summary>
    public ImmutableArray<AccountToken> Tokens { get; init; } = [];

    /// <summary>After disabling or deleting the account: the runs and proposals that this withdrew. Absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Ended { get; init; }

    /// <summary>After disabling or deleting the account: its runs that continue, because they have begun to make changes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<long> ContinuingRuns { get; init; }

    /// <summary>When the account was created.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The user who created the account.</summary>
    public string CreatedBy { get; init; } = "";

    /// <summary>When the account was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the account.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <inheritdoc/>
    public ServiceAccount WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>Returns the identity under which the account's requests run.</summary>
    public Actor ToActor() => new()
    {
        Subject = SubjectPrefix + Name,
        Tenant = Tenant,
        Roles = Roles,
        Owner = Owner,
        Source = Kind == AccountKind.Agent ? SessionSource.Agent : SessionSource.Account,
    };

    /// <summary>Returns the actor's service account name, or null if the actor is not a service account.</summary>
    public static string? GetAccountName(Actor actor) =>
        actor.Source is SessionSource.Account or SessionSource.Agent && actor.Subject.StartsWith(SubjectPrefix, StringComparison.Ordinal)
            ? actor.Subject[SubjectPrefix.Length..]
            : null;
}

/// <summary>The metadata of a service account token. The token value is shown once and never stored.</summary>
public sealed record AccountToken
{
    /// <summary>The token's ID within its account.</summary>
    public required string Id { get; init; }

    /// <summary>When the token was created.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The user who created the token and has therefore seen its value.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>When the token expires.</summary>
    public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>When the token was revoked; null if it has not been revoked.</summary>
    public DateTimeOffset? RevokedAt { get; init; }

    /// <summary>The user who revoked the token.</summary>
    public string? RevokedBy { get; init; }

    /// <summary>When the token was last used, accurate to about a minute.</summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    /// <summary>The SHA-256 hash of the token value, in lowercase hex. Not included in API responses.</summary>
    [JsonIgnore]
    public string Hash { get; init; } = "";

    /// <summary>Returns true if the token is neither revoked nor expired.</summary>
    public bool IsActive(DateTimeOffset now) => RevokedAt is null && ExpiresAt > now;
}
