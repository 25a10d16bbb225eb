using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers;

#pragma warning disable CS1591
/// <summary>The states.</summary>
[GenerateSerializer, Alias("cavra.worker-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<WorkerState>))]
public enum WorkerState
{
    /// <summary>Has room, holds nothing.</summary>
    Idle,

    /// <summary>Holds a session that does not run a step yet.</summary>
    Assigned,

    /// <summary>Runs a step.</summary>
    Executing,

    /// <summary>Reported a fault of its own.</summary>
    Errored,

    /// <summary>Silent for too long, or unregistered.</summary>
    Offline,

    /// <summary>Finishes what it has, takes nothing new.</summary>
    Draining,
}

/// <summary>The worker of the API.</summary>
[GenerateSerializer, Alias("cavra.worker-view"), Immutable]
public sealed record WorkerView
{
    [Id(0)] public required WorkerId WorkerId { get; init; }
    [Id(1)] public required WorkerState State { get; init; }
    [Id(2)] public string? Reason { get; init; }
    [Id(3)] public ImmutableArray<string> Capabilities { get; init; } = [];
    [Id(4)] public ImmutableArray<TargetEnvironment> Environments { get; init; } = [];
    [Id(5)] public string NetworkSegment { get; init; } = "any";
    [Id(6)] public int MaxConcurrency { get; init; } = 1;
    [Id(7)] public int CurrentLoad { get; init; }
    [Id(8)] public ImmutableArray<SessionId> Sessions { get; init; } = [];
    [Id(9)] public DateTimeOffset? LastHeartbeatAt { get; init; }
    [Id(10)] public DateTimeOffset? RegisteredAt { get; init; }
    [Id(11)] public string? Version { get; init; }
    [Id(12)] public TransportChannel? Transport { get; init; }
    [Id(13)] public ImmutableArray<string> Sandbox { get; init; } = [];
    [Id(14)] public ImmutableArray<WorkerAssignmentView> Assignments { get; init; } = [];
    [Id(15)] public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
    [Id(16)] public int? RoundTripMs { get; init; }

    /// <summary>Tenants served; empty means all. Not on the wire.</summary>
    [Id(17), JsonIgnore] public ImmutableArray<TenantId> Tenants { get; init; } = [];

    /// <summary>Whether this is the engine inside the host. Not on the wire.</summary>
    [Id(18), JsonIgnore] public bool InProcess { get; init; }

    /// <summary>When it last went errored or offline. Not on the wire.</summary>
    [Id(19), JsonIgnore] public DateTimeOffset? LastBadAt { get; init; }

    /// <summary>False after it left. Not on the wire.</summary>
    [Id(20), JsonIgnore] public bool Registered { get; init; } = true;

    /// <summary>When the worker's grain said so, each time later: one-way messages may overtake each other. Not on the wire.</summary>
    [Id(21), JsonIgnore] public DateTimeOffset AsOf { get; init; }

    /// <summary>Of <see cref="CurrentLoad"/>, sessions that wait for a person and take no place.</summary>
    [Id(22)] public int Waiting { get; init; }

    /// <summary>When its open channel answered last. Not on the wire.</summary>
    [Id(23), JsonIgnore] public DateTimeOffset? HeardAt { get; init; }

    /// <summary>When its sessions go on without it unless it is heard before; null when it has none that rely on it. Not on the wire.</summary>
    [Id(24), JsonIgnore] public DateTimeOffset? LostAt { get; init; }
}

/// <summary>An assignment in a worker's view.</summary>
[GenerateSerializer, Alias("cavra.worker-assignment-view"), Immutable]
public sealed record WorkerAssignmentView(AssignmentId AssignmentId, SessionId SessionId, bool Running);

/// <summary>A worker command's end.</summary>
[GenerateSerializer, Alias("cavra.worker-reply"), Immutable]
public sealed record WorkerReply(WorkerView? View, Refusal? Refusal = null);
#pragma warning restore CS1591
