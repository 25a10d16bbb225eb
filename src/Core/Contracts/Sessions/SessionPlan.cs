using System.Text.Json.Serialization;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>
/// Everything that was decided before a session starts and never changes afterwards: the runbook's steps with inputs in place, the policy
/// decision of each, and the gates. Immutable and shared between sessions that start from the same things.
/// </summary>
[GenerateSerializer, Alias("cavra.session-plan"), Immutable]
public sealed record SessionPlan
{
    /// <summary>Most steps: ten for each of the hosts that a group may have.</summary>
    public const int MostSteps = 10_000;

    /// <summary>Steps beyond which a worker must offer <see cref="LongCapability"/>: it gets the whole plan in one message.</summary>
    public const int LongFrom = 1000;

    /// <summary>What workers offer that take plans of any length.</summary>
    public const string LongCapability = "long-plans";

    /// <summary>SHA-256 (hex) over all else in the plan; the key under which it is stored once.</summary>
    [Id(0)] public required string Digest { get; init; }

    /// <summary>The runbook's id.</summary>
    [Id(1)] public required string RunbookId { get; init; }

    /// <summary>The runbook's version, 1, 2, ...</summary>
    [Id(2)] public required int RunbookVersion { get; init; }

    /// <summary>Digest of that version.</summary>
    [Id(3)] public required string RunbookDigest { get; init; }

    /// <summary>The runbook's title.</summary>
    [Id(4)] public required string Title { get; init; }

    /// <summary>The profile asked for.</summary>
    [Id(5)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The environment that the profile stands for.</summary>
    [Id(6)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The validation mode in force.</summary>
    [Id(7)] public required ValidationMode ValidationMode { get; init; }

    /// <summary>The sandbox profile of the session's steps, by name.</summary>
    [Id(8)] public required string SandboxProfile { get; init; }

    /// <summary>What a worker must offer.</summary>
    [Id(9)] public required WorkerRequirements Requirements { get; init; }

    /// <summary>Steps 1..n across prechecks, main and postchecks.</summary>
    [Id(10)] public required ImmutableArray<PlannedStep> Steps { get; init; }

    /// <summary>The gates, in the order in which they open.</summary>
    [Id(11)] public ImmutableArray<PlannedGate> Gates { get; init; } = [];

    /// <summary>Digest of the policy data that decided.</summary>
    [Id(12)] public required string PolicyRevision { get; init; }

    /// <summary>The first irreversible step, if any: the point of no return.</summary>
    [Id(13)] public int? PointOfNoReturn { get; init; }

    /// <summary>Where steps are done for some hosts, then for the next ones: which belong together. Default when none are.</summary>
    [Id(14), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostRound> Rounds { get; init; }

    /// <summary>The repository that brought the runbook's version; null when a person stored it.</summary>
    [Id(15), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? Origin { get; init; }

    /// <summary>The hosts that a step is done for together with its neighbours; null for any other step.</summary>
    public HostRound? RoundOf(int step) => Rounds.IsDefault ? null : Rounds.FirstOrDefault(r => r.First <= step && step <= r.Last);
}

/// <summary>Steps of a group that are done for the same hosts, before the next ones have their turn.</summary>
/// <param name="Group">The same for all rounds of a group, and for no others.</param>
/// <param name="First">Number of the first step.</param>
/// <param name="Last">Number of the last step.</param>
/// <param name="Hosts">Names of the hosts.</param>
[GenerateSerializer, Alias("cavra.host-round"), Immutable]
public sealed record HostRound(string Group, int First, int Last, ImmutableArray<string> Hosts);

/// <summary>The requirements that a worker must meet to be selected (<c>worker_requirements</c>).</summary>
[GenerateSerializer, Alias("cavra.worker-requirements"), Immutable]
public sealed record WorkerRequirements
{
    /// <summary>The worker must have all of these capabilities.</summary>
    [Id(0)] public ImmutableArray<string> Capabilities { get; init; } = [];

    /// <summary>The required network segment. <c>any</c> matches every segment.</summary>
    [Id(1)] public string NetworkSegment { get; init; } = "any";

    /// <summary>The maximum round-trip time of the channel, in milliseconds.</summary>
    [Id(2)] public int? MaxLatencyMs { get; init; }
}

/// <summary>A point where the session waits for a decision.</summary>
[GenerateSerializer, Alias("cavra.planned-gate"), Immutable]
public sealed record PlannedGate
{
    /// <summary>The steps that the decision covers; any of their numbers decides it.</summary>
    [Id(0)] public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>The gate opens before this step starts; n + 1 means after the last step (<c>final_only</c>).</summary>
    [Id(1)] public required int BeforeStep { get; init; }

    /// <summary>Who must agree, e.g. <c>1 of approver</c>.</summary>
    [Id(2)] public required string Quorum { get; init; }

    /// <summary>True when auto-approval resolves it without a human.</summary>
    [Id(3)] public bool Automatic { get; init; }

    /// <summary>Why the gate is there, or by which rule it opens by itself.</summary>
    [Id(4)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>SHA-256 (hex) over the digests of the steps it covers.</summary>
    [Id(5)] public required string Digest { get; init; }
}
