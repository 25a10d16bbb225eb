using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Dispatch;

/// <summary>A run's request for a worker.</summary>
[GenerateSerializer, Alias("cavra.dispatch-request"), Immutable]
public sealed record DispatchRequest
{
    /// <summary>The run that needs a worker.</summary>
    [Id(0)] public required SessionId Session { get; init; }

    /// <summary>The run's tenant.</summary>
    [Id(1)] public required TenantId Tenant { get; init; }

    /// <summary>The run's environment.</summary>
    [Id(2)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The requirements that the worker must meet.</summary>
    [Id(3)] public required WorkerRequirements Requirements { get; init; }

    /// <summary>The sandbox profile that the worker must provide.</summary>
    [Id(4)] public required string SandboxProfile { get; init; }

    /// <summary>The assignment ID (fencing token) to use if a worker is assigned.</summary>
    [Id(5)] public required AssignmentId Assignment { get; init; }

    /// <summary>Whether the run must use the server's in-process engine.</summary>
    [Id(6)] public bool InProcess { get; init; }

    /// <summary>Workers that previously failed this run. They are chosen again only if no other worker matches.</summary>
    [Id(7)] public ImmutableArray<WorkerId> Avoid { get; init; } = [];

    /// <summary>When the run was queued. Older requests are served first.</summary>
    [Id(8)] public required DateTimeOffset QueuedAt { get; init; }

    /// <summary>
    /// The worker for which the next step was approved. Any other worker requires a new approval. Null if any worker is acceptable.
    /// </summary>
    [Id(9)] public WorkerId? ApprovedFor { get; init; }

    /// <summary>Runs with the same key prefer the same worker, which may still have their SSH logins open. Null for no preference.</summary>
    [Id(20)] public string? AffinityKey { get; init; }

    /// <summary>The network segment that the run's targets need, in addition to <see cref="Requirements"/>.</summary>
    [Id(790)] public string? Segment { get; init; }

    /// <summary>Targets of the run. The dispatcher prefers the worker that it last found for them.</summary>
    [Id(791)] public ImmutableArray<string> Targets { get; init; }

    /// <summary>The workers to choose from, if any of them is eligible. The dispatcher remembers its choice for <see cref="Targets"/>.</summary>
    [Id(792)] public ImmutableArray<WorkerId> Candidates { get; init; }

    /// <summary>Whether the run has left <see cref="ApprovedFor"/> only because that worker needs an upgrade, and so waits briefly for it.</summary>
    [Id(1390)] public bool AwaitsUpgrade { get; init; }
}

/// <summary>
/// The offered worker, or the run's queue position. Position 1 is next; the position is an estimate when thousands of runs are waiting.
/// Beyond 100,000 waiting runs the request is refused with <c>queue_full</c>, and the run stays queued and retries later.
/// </summary>
[GenerateSerializer, Alias("cavra.dispatch-reply"), Immutable]
public sealed record DispatchReply(
    WorkerId? Worker, TransportChannel Transport, int QueuePosition, Refusal? Refusal = null, bool StopsBetweenHosts = false,
    string? Release = null, bool CanEstimate = false, WorkerChoice? Choice = null, string? ContainerLimits = null);

/// <summary>Where an assigned worker is, and which other workers could take its run.</summary>
/// <param name="Segment">The assigned worker's network segment.</param>
/// <param name="Others">Up to eight other eligible workers, from as many segments as possible.</param>
[GenerateSerializer, Alias("cavra.worker-choice"), Immutable]
public sealed record WorkerChoice(string Segment, ImmutableArray<OtherWorker> Others);

/// <summary>A worker that could take a run.</summary>
/// <param name="WorkerId">The worker's name.</param>
/// <param name="Segment">Its network segment.</param>
/// <param name="Targets">The run's targets that have last needed this worker.</param>
[GenerateSerializer, Alias("cavra.other-worker"), Immutable]
public sealed record OtherWorker(WorkerId WorkerId, string Segment, ImmutableArray<string> Targets);
