using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Access;

/// <summary>An action that an access entry can allow.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<AccessPermission>))]
public enum AccessPermission
{
    /// <summary>View runs, with their output and evidence.</summary>
    View,

    /// <summary>Start and control runs of saved runbooks.</summary>
    RunRunbooks,

    /// <summary>Start and control ad hoc commands.</summary>
    RunCommands,

    /// <summary>Approve and reject steps.</summary>
    Approve,

    /// <summary>Save, archive and delete runbooks without the admin role.</summary>
    EditRunbooks,
}

/// <summary>An entry of the policy's access list. The targets and runbooks that it names are closed to groups without such an entry.</summary>
public sealed record AccessEntry
{
    /// <summary>The maximum number of entries. A set of entries is a 128-bit mask.</summary>
    public const int MaxPerPolicy = 128;

    /// <summary>The entry's unique ID.</summary>
    public required string Id { get; init; }

    /// <summary>A group or role, or <c>account:NAME</c> for a service account.</summary>
    public required string Group { get; init; }

    /// <summary>A selector for hosts, clusters and databases, or null if the entry names none.</summary>
    public string? Targets { get; init; }

    /// <summary>Runbook IDs. A final <c>*</c> matches the rest of an ID.</summary>
    public ImmutableArray<string> Runbooks { get; init; } = [];

    /// <summary>The actions that the group may take.</summary>
    public required ImmutableArray<AccessPermission> Can { get; init; }
}
