namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>What an import did, or would do.</summary>
internal sealed record HostImportAnswer
{
    /// <summary>Whether nothing was stored.</summary>
    public required bool DryRun { get; init; }

    /// <summary>The source's name.</summary>
    public required string Source { get; init; }

    /// <summary>Names of new hosts.</summary>
    public required ImmutableArray<string> Added { get; init; }

    /// <summary>Hosts that differ, with the fields.</summary>
    public required ImmutableArray<HostFieldsAnswer> Changed { get; init; }

    /// <summary>Names of hosts that the source no longer lists.</summary>
    public required ImmutableArray<string> Missing { get; init; }

    /// <summary>Number of hosts that stay as they are.</summary>
    public required int Unchanged { get; init; }

    /// <summary>What the file holds and the import left out.</summary>
    public required ImmutableArray<string> Warnings { get; init; }
}

/// <summary>A changed host.</summary>
internal sealed record HostFieldsAnswer(string Name, ImmutableArray<string> Fields);

/// <summary>The names of the hosts that a selector fits, or why it fits none.</summary>
internal sealed record HostSelectionAnswer(ImmutableArray<string> Hosts, string? Problem);
