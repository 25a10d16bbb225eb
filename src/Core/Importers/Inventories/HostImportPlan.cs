using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Options for importing a host file into the inventory.</summary>
/// <param name="Source">The name of the import source. Hosts from this source that the file no longer lists are marked as missing.</param>
public sealed record HostImportOptions(string Source)
{
    /// <summary>The maximum length of a source name.</summary>
    public const int MaxSourceLength = 200;

    /// <summary>The default environment for hosts that have none in the file.</summary>
    public TargetEnvironment? Environment { get; init; }

    /// <summary>Maps the file's environment names to Cavra environments.</summary>
    public EnvironmentAliasMap EnvironmentAliases { get; init; } = EnvironmentAliasMap.Default;

    /// <summary>The default user for hosts that have none in the file.</summary>
    public string? User { get; init; }

    /// <summary>The default SSH key credential for hosts that do not have one yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>The SSH key exchange algorithms for hosts that have none in the file, or <c>default</c> to restore OpenSSH's default.</summary>
    public string? KeyExchange { get; init; }

    /// <summary>Whether the import may take over hosts that belong to other sources or were added manually.</summary>
    public bool Adopt { get; init; }

    /// <summary>Whether one import may mark more than half of the source's hosts as missing.</summary>
    public bool AllowMissing { get; init; }

    /// <summary>Whether the import succeeds if it skips every host, as it must when a commit's runbooks depend on it.</summary>
    public bool CanSkipAllHosts { get; init; }
}

/// <summary>A host that an import modifies.</summary>
/// <param name="Host">The host after the import.</param>
/// <param name="Fields">The names of the fields that change.</param>
public sealed record ChangedHost(InventoryHost Host, ImmutableArray<string> Fields);

/// <summary>The changes that an import makes to the inventory. Each list is sorted by host name.</summary>
public sealed record HostImportPlan
{
    public ImmutableArray<InventoryHost> Added { get; init; } = [];

    public ImmutableArray<ChangedHost> Changed { get; init; } = [];

    /// <summary>The hosts that the source no longer lists, marked as missing.</summary>
    public ImmutableArray<InventoryHost> Missing { get; init; } = [];

    /// <summary>The number of hosts in the file that do not change.</summary>
    public int UnchangedCount { get; init; }

    /// <summary>The changes that need a second admin, because they widen access.</summary>
    public ImmutableArray<string> AccessWarnings { get; init; } = [];

    /// <summary>The errors that prevent the import. If there are any, the other lists are empty.</summary>
    public ImmutableArray<string> Problems { get; init; } = [];
}
