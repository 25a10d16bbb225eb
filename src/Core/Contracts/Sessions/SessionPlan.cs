using System.Text.Json.Serialization;
using Cavra.Actors.Grants;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>
/// The immutable plan of a run: the runbook's steps with inputs substituted, each step's policy decision, and the approval gates. Runs with
/// identical planning inputs share one plan.
/// </summary>
[GenerateSerializer, Alias("cavra.session-plan"), Immutable]
public sealed record SessionPlan
{
    /// <summary>The maximum number of steps, which allows ten steps per host in the largest possible group.</summary>
    public const int MaxSteps = 10_000;

    /// <summary>The step count above which a run needs the standard worker, because a worker receives the whole plan in one message.</summary>
    public const int LongPlanThreshold = 1000;

    /// <summary>The capability of a worker that accepts the steps of a large plan in compressed form.</summary>
    public const string CompressedPlanCapability = "compressed-plans";

    private const int LargePlanThreshold = 200;

    /// <summary>The SHA-256 digest (hex) of all other plan fields. Plans are stored once per digest.</summary>
    [Id(0)] public required string Digest { get; init; }

    /// <summary>The runbook's ID.</summary>
    [Id(1)] public required string RunbookId { get; init; }

    /// <summary>The runbook's version number, starting at 1.</summary>
    [Id(2)] public required int RunbookVersion { get; init; }

    /// <summary>The digest of the runbook version.</summary>
    [Id(3)] public required string RunbookDigest { get; init; }

    /// <summary>The runbook's title.</summary>
    [Id(4)] public required string Title { get; init; }

    /// <summary>The requested environment profile.</summary>
    [Id(5)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The environment that the profile belongs to.</summary>
    [Id(6)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The effective approval mode.</summary>
    [Id(7)] public required ValidationMode ValidationMode { get; init; }

    /// <summary>The name of the sandbox profile for the run's steps.</summary>
    [Id(8)] public required string SandboxProfile { get; init; }

    /// <summary>The requirements that a worker must meet.</summary>
    [Id(9)] public required WorkerRequirements Requirements { get; init; }

    /// <summary>The steps, numbered from 1 across the pre-check, main and post-check phases.</summary>
    [Id(10)] public required ImmutableArray<PlannedStep> Steps { get; init; }

    /// <summary>The approval gates, in the order in which the run reaches them.</summary>
    [Id(11)] public ImmutableArray<PlannedGate> Gates { get; init; } = [];

    /// <summary>The digest of the policy that was evaluated.</summary>
    [Id(12)] public required string PolicyRevision { get; init; }

    /// <summary>The first irreversible step, if any: the point of no return.</summary>
    [Id(13)] public int? PointOfNoReturn { get; init; }

    /// <summary>The batches of steps in groups that process hosts in sequence. Omitted if the plan has no such group.</summary>
    [Id(14), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostRound> Rounds { get; init; }

    /// <summary>The repository that the runbook version was synced from; null if a user saved it.</summary>
    [Id(15), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? Origin { get; init; }

    /// <summary>The preset of the policy that was evaluated; absent if the policy names none.</summary>
    [Id(16), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? PolicyPreset { get; init; }

    /// <summary>What a grant must cover to approve the run; absent if no grant can.</summary>
    [Id(17), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? GrantScope { get; init; }

    /// <summary>The requester, if only that user, approvers and auditors may see the run.</summary>
    [Id(18), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? PrivateTo { get; init; }

    /// <summary>The standing approval that the run asks for. Such a run only shows its steps to approvers, and runs none of them.</summary>
    [Id(330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? RequestedGrant { get; init; }

    /// <summary>The standing approval that was found for the run.</summary>
    [Id(331), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantMatch? GrantMatch { get; init; }

    /// <summary>Returns whether a plan has so many steps and hosts that its JSON is likely to exceed 100 KB.</summary>
    public static bool IsLarge(ImmutableArray<PlannedStep> steps)
    {
        var count = 0;
        foreach (var step in steps.IsDefault ? [] : steps) count += 1 + step.AllHosts.Length;
        return count > LargePlanThreshold;
    }

    /// <summary>Returns the host batch that contains the step, or null if the step is not part of one.</summary>
    public HostRound? FindRoundForStep(int step) => Rounds.IsDefault ? null : Rounds.FirstOrDefault(r => r.First <= step && step <= r.Last);

    /// <summary>Lists the steps without their automatic previews.</summary>
    public IEnumerable<PlannedStep> ListCommands() => Steps.Where(step => !step.IsDryRun);

    /// <summary>Lists the steps that people are asked to approve.</summary>
    public IEnumerable<PlannedStep> ListApprovedSteps() =>
        Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.StepNumbers).Distinct().Select(number => Steps[number - 1]);
}

/// <summary>Consecutive steps of a group that run for one batch of hosts before the next batch starts.</summary>
/// <param name="Group">The group's ID, shared only by the batches of that group.</param>
/// <param name="First">The number of the first step.</param>
/// <param name="Last">The number of the last step.</param>
/// <param name="Hosts">The names of the hosts in the batch.</param>
[GenerateSerializer, Alias("cavra.host-round"), Immutable]
public sealed record HostRound(string Group, int First, int Last, ImmutableArray<string> Hosts);

/// <summary>The requirements that a worker must meet to be selected (<c>worker_requirements</c>).</summary>
[GenerateSerializer, Alias("cavra.worker-requirements"), Immutable]
public sealed record WorkerRequirements
{
    /// <summary>The name that matches every network segment.</summary>
    public const string AnySegment = "any";

    /// <summary>The worker must have all of these capabilities.</summary>
    [Id(0)] public ImmutableArray<string> Capabilities { get; init; } = [];

    /// <summary>The required network segment. <c>any</c> matches every segment.</summary>
    [Id(1)] public string NetworkSegment { get; init; } = AnySegment;

    /// <summary>The maximum round-trip time of the channel, in milliseconds.</summary>
    [Id(2)] public int? MaxLatencyMs { get; init; }
}

/// <summary>A point in the plan at which the run waits for approval.</summary>
[GenerateSerializer, Alias("cavra.planned-gate"), Immutable]
public sealed record PlannedGate
{
    /// <summary>The steps that the approval covers. A vote can refer to any of these step numbers.</summary>
    [Id(0)] public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>The step before which approval is requested. The step count plus one means after the last step (<c>final_only</c>).</summary>
    [Id(1)] public required int BeforeStep { get; init; }

    /// <summary>The required approvers, such as <c>1 of approver</c>.</summary>
    [Id(2)] public required string Quorum { get; init; }

    /// <summary>Whether policy approves the gate automatically.</summary>
    [Id(3)] public bool Automatic { get; init; }

    /// <summary>The rules that require the gate or that approve it automatically.</summary>
    [Id(4)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>The SHA-256 digest (hex) of the covered steps' digests.</summary>
    [Id(5)] public required string Digest { get; init; }
}
