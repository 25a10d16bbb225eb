using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>How a file's hosts come into the inventory.</summary>
/// <param name="Source">The source's name. Hosts that it no longer lists are marked as missing.</param>
public sealed record HostImportOptions(string Source)
{
    /// <summary>Most characters of a source's name.</summary>
    public const int MaxSource = 200;

    /// <summary>For hosts whose environment the file does not say.</summary>
    public TargetEnvironment? Environment { get; init; }

    /// <summary>What the file's words for environments mean.</summary>
    public EnvironmentWords Environments { get; init; } = EnvironmentWords.Common;

    /// <summary>For hosts whose user the file does not say.</summary>
    public string? User { get; init; }

    /// <summary>For hosts that have no credential yet.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether hosts of other sources, and those added by hand, may be taken over.</summary>
    public bool Adopt { get; init; }

    /// <summary>Whether more than half of the source's hosts may go missing at once.</summary>
    public bool AllowMissing { get; init; }
}

/// <summary>A host that an import changes.</summary>
/// <param name="Host">The host afterwards.</param>
/// <param name="Fields">The fields that differ.</param>
public sealed record ChangedHost(InventoryHost Host, ImmutableArray<string> Fields);

/// <summary>What an import changes, each list in the order of names.</summary>
public sealed record HostImportPlan
{
    /// <summary>Hosts that are new.</summary>
    public ImmutableArray<InventoryHost> Added { get; init; } = [];

    /// <summary>Hosts that differ.</summary>
    public ImmutableArray<ChangedHost> Changed { get; init; } = [];

    /// <summary>Hosts that the source no longer lists, marked.</summary>
    public ImmutableArray<InventoryHost> Missing { get; init; } = [];

    /// <summary>Number of the file's hosts that stay as they are.</summary>
    public int Unchanged { get; init; }

    /// <summary>Why nothing can be imported; then the lists are empty.</summary>
    public ImmutableArray<string> Problems { get; init; } = [];
}
