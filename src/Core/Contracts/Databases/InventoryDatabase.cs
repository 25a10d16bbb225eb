using System.Text.Json.Serialization;
using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Databases;

/// <summary>A PostgreSQL, MySQL or MariaDB database that steps can query and change.</summary>
public sealed record InventoryDatabase : IInventoryTarget, IRegistryItem<InventoryDatabase>
{
    public const int MaxDatabasesPerTenant = 1000;

    public const int DefaultMaxResultRows = 10_000;

    /// <summary>The name used in runbooks and policy, unique within the tenant.</summary>
    public required string Name { get; init; }

    /// <summary>The only environment whose runs can use this database.</summary>
    public required TargetEnvironment Environment { get; init; }

    /// <summary>The database's URL with its connection options. It contains no user or password.</summary>
    public required string Url { get; init; }

    /// <summary><c>postgresql</c>, or <c>mysql</c> for MySQL and MariaDB.</summary>
    public string Engine => Url.Split("://")[0] switch
    {
        "postgres" => "postgresql",
        "mariadb" => "mysql",
        var scheme => scheme,
    };

    /// <summary>The PEM certificates of the CAs that can sign the server's certificate. Null means the worker's trusted CAs.</summary>
    public string? CertificateAuthority { get; init; }

    /// <summary>The inventory host through which workers connect. Null if they connect directly.</summary>
    public string? JumpHost { get; init; }

    /// <summary>The user for reads, unless Vault creates one.</summary>
    public string ReadUser { get; init; } = "cavra_read";

    /// <summary>The ID of the credential that contains the read user's password.</summary>
    public string? ReadCredential { get; init; }

    /// <summary>The user for changes, unless Vault creates one.</summary>
    public string WriteUser { get; init; } = "cavra_write";

    /// <summary>The ID of the credential that contains the write user's password. Null if steps can only read.</summary>
    public string? WriteCredential { get; init; }

    /// <summary>The PostgreSQL role that owns new objects. Omitted if the write user owns them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OwnerRole { get; init; }

    /// <summary>The groups, roles and service accounts that can send their own SQL and see results.</summary>
    public ImmutableArray<string> Groups { get; init; } = ["admin", "operator"];

    /// <summary>The network segment of the workers that can reach the database, or null if Cavra finds one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>The labels that policy requirements can read.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Whether reads need no approval under a policy that approves other reads automatically.</summary>
    public bool AutoApproveReads { get; init; }

    /// <summary>Whether steps can preview and roll back row changes automatically.</summary>
    public bool AllowPreviews { get; init; }

    /// <summary>The number of rows after which a statement's result is cut off.</summary>
    public int MaxResultRows { get; init; } = DefaultMaxResultRows;

    /// <summary>The version number, which increases with every change.</summary>
    public long Version { get; init; }

    /// <summary>When the database was last updated.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The user who last updated the database.</summary>
    public string UpdatedBy { get; init; } = "";

    /// <summary>The owning tenant. Not included in API responses.</summary>
    [JsonIgnore]
    public TenantId Tenant { get; init; }

    string IInventoryTarget.Kind => TargetKindNames.Database;

    /// <inheritdoc/>
    public ImmutableArray<string> ListIdentities() => [.. new[] { Url, Url.Split('?')[0] }.Distinct().Select(url => $"{url} {JumpHost}")];

    /// <inheritdoc/>
    public InventoryDatabase WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by) =>
        this with { Tenant = tenant, Version = version, UpdatedAt = at, UpdatedBy = by };

    /// <summary>Returns whether the actor is in one of the groups, or is a service account that the list names.</summary>
    public static bool IsMember(Actor actor, ImmutableArray<string> groups) =>
        groups.Any(actor.HasRole) || (ServiceAccount.GetAccountName(actor) is not null && groups.Contains(actor.Subject));
}
