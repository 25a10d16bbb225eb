using System.Text.Json.Serialization;

namespace Cavra.Actors.Subjects;

/// <summary>Somebody whom this installation knows, with what the person may do.</summary>
public sealed record Person
{
    /// <summary>The name in runs and votes.</summary>
    public required string Name { get; init; }

    /// <summary>Roles, each with its cause.</summary>
    public required ImmutableArray<PersonRole> Roles { get; init; }

    /// <summary>Groups, which quorums and policy may name.</summary>
    public required ImmutableArray<string> Groups { get; init; }
}

/// <summary>A role of a person.</summary>
/// <param name="Role">viewer, operator, approver, admin or auditor.</param>
/// <param name="Through">Groups of the person that the settings give this role. Empty: the person's token names the role.</param>
public sealed record PersonRole(string Role, ImmutableArray<string> Through);

/// <summary>What a person may do on a run now.</summary>
public sealed record RunPerson
{
    /// <summary>The name in runs and votes.</summary>
    public required string Name { get; init; }

    /// <summary>Whether the person may pause, resume, cancel and roll back.</summary>
    public required bool MaySteer { get; init; }

    /// <summary>Whether a vote of the person would count for the open approval; absent when none is open.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MayDecide { get; init; }

    /// <summary>What the person lacks, in plain words.</summary>
    public required ImmutableArray<string> Lacks { get; init; }
}
