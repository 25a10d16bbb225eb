using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// The facts besides the plan that policy can evaluate, captured at planning time so that new rules can be tested against past runs. The
/// approvers' groups are stored with their votes.
/// </summary>
[GenerateSerializer, Alias("cavra.run-facts"), Immutable]
public sealed record RunFacts
{
    /// <summary>The maximum total length of a list, in characters. A longer list is omitted.</summary>
    public const int MaxListLength = 65_536;

    /// <summary>The kind of actor that requested the run.</summary>
    [Id(0)] public required SessionSource Requester { get; init; }

    /// <summary>The requester's roles and groups; absent if there are too many to store.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Groups { get; init; }

    /// <summary>The number of inventory hosts that the run targets.</summary>
    [Id(2)] public required int HostCount { get; init; }

    /// <summary>The largest blast radius among the run's steps.</summary>
    [Id(3)] public required BlastRadius BlastRadius { get; init; }

    /// <summary>The labels of the run's hosts; absent if there are too many to store.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<LabelledHosts> Hosts { get; init; }

    /// <summary>The restrictions of the service account that requested the run; null if a person requested it.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RequesterLimits? Limits { get; init; }
}

/// <summary>The runbooks and environments that a service account may use. An empty list allows all.</summary>
[GenerateSerializer, Alias("cavra.requester-limits"), Immutable]
public sealed record RequesterLimits(ImmutableArray<string> Runbooks, ImmutableArray<TargetEnvironment> Environments);

/// <summary>Hosts that have the same labels.</summary>
[GenerateSerializer, Alias("cavra.labelled-hosts"), Immutable]
public sealed record LabelledHosts(ImmutableArray<string> Names, ImmutableSortedDictionary<string, string> Labels);
