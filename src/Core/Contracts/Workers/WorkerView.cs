using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers;

/// <summary>The state of a worker.</summary>
[GenerateSerializer, Alias("cavra.worker-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<WorkerState>))]
public enum WorkerState
{
    /// <summary>The worker is available and has no runs.</summary>
    Idle,

    /// <summary>The worker has a run that is not executing a step yet.</summary>
    Assigned,

    /// <summary>The worker is running a step.</summary>
    Executing,

    /// <summary>The worker reported an internal fault.</summary>
    Errored,

    /// <summary>The worker has not responded for too long, or has unregistered.</summary>
    Offline,

    /// <summary>The worker finishes its current runs and accepts no new ones.</summary>
    Draining,
}

/// <summary>A worker as returned by the API.</summary>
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

    /// <summary>The tenants that the worker serves; empty for all tenants. Not included in API responses.</summary>
    [Id(17), JsonIgnore] public ImmutableArray<TenantId> Tenants { get; init; } = [];

    /// <summary>Whether the worker is the server's in-process engine. Not included in API responses.</summary>
    [Id(18), JsonIgnore] public bool InProcess { get; init; }

    /// <summary>When the worker last became errored or offline. Not included in API responses.</summary>
    [Id(19), JsonIgnore] public DateTimeOffset? LastBadAt { get; init; }

    /// <summary>False after the worker has unregistered. Not included in API responses.</summary>
    [Id(20), JsonIgnore] public bool Registered { get; init; } = true;

    /// <summary>
    /// When the worker's grain produced this snapshot. The value always increases, so receivers can discard one-way messages that arrive
    /// out of order. Not included in API responses.
    /// </summary>
    [Id(21), JsonIgnore] public DateTimeOffset AsOf { get; init; }

    /// <summary>The number of runs in <see cref="CurrentLoad"/> that are waiting for a person and do not occupy a slot.</summary>
    [Id(22)] public int Waiting { get; init; }

    /// <summary>When the worker last responded on its open channel. Not included in API responses.</summary>
    [Id(23), JsonIgnore] public DateTimeOffset? HeardAt { get; init; }

    /// <summary>
    /// When the worker's runs will continue without it unless it responds first; null if no run depends on it. Not included in API
    /// responses.
    /// </summary>
    [Id(24), JsonIgnore] public DateTimeOffset? LostAt { get; init; }

    /// <summary>Why the active preset excludes the worker from the tenant's staging and prod runs, with the fix; absent if it does not.</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? PresetProblem { get; init; }

    /// <summary>Why the worker cannot run a sandbox profile of its environments, with the fix; absent if it can run them all.</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SandboxProblem { get; init; }
}

/// <summary>A run that is assigned to a worker.</summary>
[GenerateSerializer, Alias("cavra.worker-assignment-view"), Immutable]
public sealed record WorkerAssignmentView(AssignmentId AssignmentId, SessionId SessionId, bool Running);

/// <summary>The result of a worker management command.</summary>
[GenerateSerializer, Alias("cavra.worker-reply"), Immutable]
public sealed record WorkerReply(WorkerView? View, Refusal? Refusal = null);
