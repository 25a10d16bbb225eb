using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// What policy can judge a run by beside its plan, as it was when the run was planned: other rules can be tried on past runs. The groups of those who
/// approved stand in their votes.
/// </summary>
[GenerateSerializer, Alias("cavra.run-facts"), Immutable]
public sealed record RunFacts
{
    /// <summary>Most characters of a list; a longer one is left out.</summary>
    public const int MaxText = 65_536;

    /// <summary>What requested the run.</summary>
    [Id(0)] public required SessionSource Requester { get; init; }

    /// <summary>Roles and groups of who requested it. Absent: too many to keep.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Groups { get; init; }

    /// <summary>On how many hosts of the inventory it acts.</summary>
    [Id(2)] public required int HostCount { get; init; }

    /// <summary>The greatest blast radius of its steps.</summary>
    [Id(3)] public required BlastRadius BlastRadius { get; init; }

    /// <summary>The labels of its hosts. Absent: too many to keep.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<LabelledHosts> Hosts { get; init; }

    /// <summary>What the service account that requested it was limited to; null for people.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RequesterLimits? Limits { get; init; }
}

/// <summary>Runbooks and environments that a service account may start runs of. Empty: all.</summary>
[GenerateSerializer, Alias("cavra.requester-limits"), Immutable]
public sealed record RequesterLimits(ImmutableArray<string> Runbooks, ImmutableArray<TargetEnvironment> Environments);

/// <summary>Hosts that have the same labels.</summary>
[GenerateSerializer, Alias("cavra.labelled-hosts"), Immutable]
public sealed record LabelledHosts(ImmutableArray<string> Names, ImmutableSortedDictionary<string, string> Labels);
