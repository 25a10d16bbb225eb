using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Dispatch;

#pragma warning disable CS1591
/// <summary>What a session needs.</summary>
[GenerateSerializer, Alias("cavra.dispatch-request"), Immutable]
public sealed record DispatchRequest
{
    /// <summary>The session.</summary>
    [Id(0)] public required SessionId Session { get; init; }

    /// <summary>Its tenant.</summary>
    [Id(1)] public required TenantId Tenant { get; init; }

    /// <summary>Its environment.</summary>
    [Id(2)] public required TargetEnvironment Environment { get; init; }

    /// <summary>What the worker must offer.</summary>
    [Id(3)] public required WorkerRequirements Requirements { get; init; }

    /// <summary>The sandbox profile that the worker must provide.</summary>
    [Id(4)] public required string SandboxProfile { get; init; }

    /// <summary>The fence that an assignment would carry.</summary>
    [Id(5)] public required AssignmentId Assignment { get; init; }

    /// <summary>Only the engine inside the host.</summary>
    [Id(6)] public bool InProcess { get; init; }

    /// <summary>Workers that failed this session before; chosen again only when no other fits.</summary>
    [Id(7)] public ImmutableArray<WorkerId> Avoid { get; init; } = [];

    /// <summary>When the session was queued; older first.</summary>
    [Id(8)] public required DateTimeOffset QueuedAt { get; init; }

    /// <summary>The worker that people approved the next step for: on any other they are asked again. Null when each will do.</summary>
    [Id(9)] public WorkerId? ApprovedFor { get; init; }
}

/// <summary>
/// An offer, or a place in the queue (1 is next; an estimate when thousands wait). Refused with <c>queue_full</c> beyond 100,000 waiting sessions:
/// the session stays queued by its own state and asks again later.
/// </summary>
[GenerateSerializer, Alias("cavra.dispatch-reply"), Immutable]
public sealed record DispatchReply(
    WorkerId? Worker, TransportChannel Transport, int QueuePosition, Refusal? Refusal = null, bool StopsBetweenHosts = false);
#pragma warning restore CS1591
