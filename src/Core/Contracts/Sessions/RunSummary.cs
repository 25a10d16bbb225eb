using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>Totals for a whole run, including the steps and hosts that the brief form omits.</summary>
[GenerateSerializer, Alias("cavra.run-summary"), Immutable]
public sealed record RunSummary
{
    /// <summary>Whether the response lists every step, host and approval. False for a large run.</summary>
    [Id(0)] public required bool Complete { get; init; }

    /// <summary>The total number of steps.</summary>
    [Id(1)] public required int StepCount { get; init; }

    /// <summary>The number of steps in each state. States without steps are omitted.</summary>
    [Id(2)] public required ImmutableArray<StepsInState> StepStates { get; init; }

    /// <summary>The number of hosts in each state.</summary>
    [Id(3)] public required HostCounts HostCounts { get; init; }

    /// <summary>The first hosts that failed, are running or are pending, in that order.</summary>
    [Id(4)] public required ImmutableArray<RunHost> Hosts { get; init; }

    /// <summary>The number of steps in each state, without the previews and checks that Cavra added. Absent if it has none (additive).</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<StepsInState> WithoutPreviews { get; init; }
}

/// <summary>The number of hosts in each state. A host that failed counts as failed even after it is rolled back.</summary>
[GenerateSerializer, Alias("cavra.host-counts"), Immutable]
public sealed record HostCounts(int Total, int Succeeded, int Failed, int RolledBack, int Running, int Pending);

/// <summary>A host's status across all steps of a run.</summary>
[GenerateSerializer, Alias("cavra.run-host"), Immutable]
public sealed record RunHost
{
    /// <summary>The host's name in the inventory.</summary>
    [Id(0)] public required string Host { get; init; }

    /// <summary>The host's state, based on the steps that the run has reached: pending, running, succeeded, failed or rolled_back.</summary>
    [Id(1)] public required StepState State { get; init; }

    /// <summary>The number of steps that succeeded on this host.</summary>
    [Id(2)] public required int StepsDone { get; init; }

    /// <summary>The number of steps that target this host.</summary>
    [Id(3)] public required int StepCount { get; init; }

    /// <summary>The step that determines the host's state, or the host's first step if all steps so far succeeded.</summary>
    [Id(4)] public required int StepNumber { get; init; }

    /// <summary>The result of that step on this host. Present only if the host failed.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public HostProgress? Failure { get; init; }

    /// <summary>How many of the host's steps are previews. Absent if none (additive).</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int PreviewCount { get; init; }

    /// <summary>How many of those previews succeeded. Absent if none (additive).</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int PreviewsDone { get; init; }
}

/// <summary>The steps that an approval covers.</summary>
/// <param name="Count">The number of covered steps.</param>
/// <param name="First">The number of the first covered step.</param>
/// <param name="Last">The number of the last covered step. Some steps between the first and the last may not be covered.</param>
[GenerateSerializer, Alias("cavra.covered-steps"), Immutable]
public sealed record CoveredSteps(int Count, int First, int Last)
{
    /// <summary>Summarizes step numbers, which must be in ascending order.</summary>
    public static CoveredSteps FromStepNumbers(ImmutableArray<int> numbers) => new(numbers.Length, numbers[0], numbers[^1]);
}
