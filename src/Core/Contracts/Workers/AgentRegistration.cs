using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers;

#pragma warning disable CS1591
/// <summary>Body of <c>POST /api/v1/agent/register</c>, with what the certificate adds.</summary>
[GenerateSerializer, Alias("cavra.agent-registration"), Immutable]
public sealed record AgentRegistration
{
    [Id(0)] public string? WorkerId { get; init; }
    [Id(1)] public required ImmutableArray<string> Capabilities { get; init; }
    [Id(2)] public required string NetworkSegment { get; init; }
    [Id(3)] public required ImmutableArray<TargetEnvironment> Environments { get; init; }
    [Id(4)] public int MaxConcurrency { get; init; } = 1;
    [Id(5)] public string? Version { get; init; }
    [Id(6)] public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
    [Id(7)] public ImmutableArray<string> Sandbox { get; init; } = [];

    /// <summary>SHA-256 of the certificate's public key; set by the edge, never by the body.</summary>
    [Id(8), JsonIgnore] public string CertificateKey { get; init; } = "";

    /// <summary>Tenants that the certificate serves (empty: every tenant); set by the edge.</summary>
    [Id(9), JsonIgnore] public ImmutableArray<TenantId> Tenants { get; init; } = [];

    /// <summary>Whether this is the engine inside the host; set by the edge.</summary>
    [Id(10), JsonIgnore] public bool InProcess { get; init; }

    /// <summary>
    /// The label by which a worker says how many sessions it keeps beside <see cref="MaxConcurrency"/> while they wait for a person: every release
    /// takes labels.
    /// </summary>
    public const string MaxWaitingLabel = "max_waiting";

    /// <summary>
    /// The label by which a worker says that it takes sessions that wait for a person up again when it is back: it may leave while it holds them.
    /// </summary>
    public const string ResumesLabel = "resumes";

    private const int MostWaiting = 1_000;

    /// <summary>Whether <see cref="ResumesLabel"/> is set.</summary>
    [JsonIgnore]
    public bool Resumes => Labels.GetValueOrDefault(ResumesLabel) == "true";

    /// <summary>What <see cref="MaxWaitingLabel"/> says; none for a worker that does not say it.</summary>
    [JsonIgnore]
    public int MaxWaiting =>
        Labels.TryGetValue(MaxWaitingLabel, out var text) && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Math.Min(number, MostWaiting)
            : 0;
}

/// <summary>Body of <c>POST /api/v1/agent/heartbeat</c>.</summary>
[GenerateSerializer, Alias("cavra.agent-heartbeat"), Immutable]
public sealed record AgentHeartbeat
{
    [Id(0)] public string? WorkerId { get; init; }
    [Id(1)] public WorkerState? State { get; init; }
    [Id(2)] public required int CurrentLoad { get; init; }
    [Id(3)] public ImmutableArray<HeldSession> Sessions { get; init; } = [];
}

/// <summary>A session that the worker believes it holds.</summary>
/// <param name="Waits">Its command is there and begins when one that runs has ended: the worker keeps to its
/// <see cref="AgentRegistration.MaxConcurrency"/>.</param>
[GenerateSerializer, Alias("cavra.held-session"), Immutable]
public sealed record HeldSession(
    SessionId SessionId,
    AssignmentId AssignmentId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Waits = false
);

/// <summary>Answer of heartbeat; a null state means not registered.</summary>
/// <param name="Revoked">What the worker must stop.</param>
/// <param name="MayStart">False: the worker is heard and its lease is not renewed, because a session may be about to go on without it.</param>
[GenerateSerializer, Alias("cavra.heartbeat-reply"), Immutable]
public sealed record HeartbeatReply(WorkerState? State, ImmutableArray<AssignmentId> Revoked, bool MayStart = true);
#pragma warning restore CS1591
