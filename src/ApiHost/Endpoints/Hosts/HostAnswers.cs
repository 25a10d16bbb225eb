namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The result of a host import or of its dry run.</summary>
internal sealed record HostImportAnswer
{
    /// <summary>Whether this was a dry run, in which case nothing was saved.</summary>
    public required bool DryRun { get; init; }

    /// <summary>The name of the import source.</summary>
    public required string Source { get; init; }

    /// <summary>The names of the hosts that were added.</summary>
    public required ImmutableArray<string> Added { get; init; }

    /// <summary>The hosts that changed, with their changed fields.</summary>
    public required ImmutableArray<HostFieldsAnswer> Changed { get; init; }

    /// <summary>The names of the hosts that the source no longer lists.</summary>
    public required ImmutableArray<string> Missing { get; init; }

    /// <summary>The number of unchanged hosts.</summary>
    public required int Unchanged { get; init; }

    /// <summary>Warnings about content in the file that was not imported.</summary>
    public required ImmutableArray<string> Warnings { get; init; }
}

/// <summary>A changed host and the names of its changed fields.</summary>
internal sealed record HostFieldsAnswer(string Name, ImmutableArray<string> Fields);

/// <summary>The names of the hosts that match a selector, or the reason why no host matches.</summary>
internal sealed record HostSelectionAnswer(ImmutableArray<string> Hosts, string? Problem);
