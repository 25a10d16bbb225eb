using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Accounts;

/// <summary>What uses a service account.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AccountKind>))]
public enum AccountKind
{
    /// <summary>A program.</summary>
    Account,

    /// <summary>An AI agent.</summary>
    Agent,
}

/// <summary>
/// An identity for a program or an AI agent (docs/guides/service-accounts.md). It starts runs within its limits and never decides on one.
/// </summary>
public sealed record ServiceAccount : INamed<ServiceAccount>
{
    /// <summary>What its subject begins with; no person's name may.</summary>
    public const string SubjectPrefix = "account:";

    /// <summary>Most characters of a name.</summary>
    public const int MaxName = 64;

    /// <summary>Most accounts of a tenant.</summary>
    public const int MaxAccounts = 1000;

    /// <summary>Starts a day of an agent whose budget nobody set.</summary>
    public const int AgentStartsPerDay = 50;

    /// <summary>Its name; unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>What uses it.</summary>
    public required AccountKind Kind { get; init; }

    /// <summary>The person who answers for it, and who therefore cannot approve what it starts.</summary>
    public required string Owner { get; init; }

    /// <summary>The team to ask about it, for people.</summary>
    public string? Team { get; init; }

    /// <summary>What it is for.</summary>
    public string? Description { get; init; }

    /// <summary>Its roles: <c>viewer</c>, <c>operator</c>, or both.</summary>
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>Runbooks that it may run: ids, or beginnings of ids such as <c>rb-disk-*</c>. Empty: all.</summary>
    public ImmutableArray<string> Runbooks { get; init; } = [];

    /// <summary>Environments that it may run them in. Empty: all.</summary>
    public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];

    /// <summary>When it ends; null for never.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Whether its tokens are accepted.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Why it is disabled.</summary>
    public string? DisabledReason { get; init; }

    /// <summary>Most runs that it may start within 24 hours; null for no limit.</summary>
    public int? StartsPerDay { get; init; }

    /// <summary>Most runs within 24 hours that may act on one host; null for no limit.</summary>
    public int? StartsPerHostPerDay { get; init; }

    /// <summary>Runs that it started within the last 24 hours.</summary>
    public int StartsInLastDay { get; init; }

    /// <summary>Its tokens, the newest first: those in force, and the last ones that are not.</summary>
    public ImmutableArray<AccountToken> Tokens { get; init; } = [];

    /// <summary>When it was made.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>Who made it.</summary>
    public string CreatedBy { get; init; } = "";

    /// <summary>When it was changed last.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Who changed it last.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>Rises with every change.</summary>
    public long Version { get; init; }

    /// <summary>Whose it is; not part of the answer.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    /// <inheritdoc/>
    public ServiceAccount Stamped(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>The account as one that asks.</summary>
    public Actor ToActor() => new()
    {
        Subject = SubjectPrefix + Name,
        Tenant = Tenant,
        Roles = Roles,
        Owner = Owner,
        Source = Kind == AccountKind.Agent ? SessionSource.Agent : SessionSource.Account,
    };

    /// <summary>The name of the account that an actor is; null when it is none.</summary>
    public static string? NameOf(Actor actor) =>
        actor.Source is SessionSource.Account or SessionSource.Agent && actor.Subject.StartsWith(SubjectPrefix, StringComparison.Ordinal)
            ? actor.Subject[SubjectPrefix.Length..]
            : null;
}

/// <summary>A token of an account, without its text: that is shown once and stored nowhere.</summary>
public sealed record AccountToken
{
    /// <summary>Its name among the account's tokens.</summary>
    public required string Id { get; init; }

    /// <summary>When it was made.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>Who made it, and so has seen it.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>When it ends.</summary>
    public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>When it was revoked; null while it is not.</summary>
    public DateTimeOffset? RevokedAt { get; init; }

    /// <summary>Who revoked it.</summary>
    public string? RevokedBy { get; init; }

    /// <summary>When it was used last, to about a minute.</summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    /// <summary>SHA-256 of its text, in lower-case hexadecimal; not part of the answer.</summary>
    [JsonIgnore]
    public string Hash { get; init; } = "";

    /// <summary>Whether it is in force.</summary>
    public bool IsLive(DateTimeOffset now) => RevokedAt is null && ExpiresAt > now;
}
