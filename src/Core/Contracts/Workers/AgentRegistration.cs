using System.Text.Json.Serialization;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers;

/// <summary>The body of <c>POST /api/v1/agent/register</c>, plus values taken from the worker's certificate.</summary>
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

    /// <summary>The SHA-256 hash of the certificate's public key. Set by the server, never from the request body.</summary>
    [Id(8), JsonIgnore] public string CertificateKey { get; init; } = "";

    /// <summary>The tenants that the certificate allows; empty for all tenants. Set by the server.</summary>
    [Id(9), JsonIgnore] public ImmutableArray<TenantId> Tenants { get; init; } = [];

    /// <summary>Whether the worker is the server's in-process engine. Set by the server.</summary>
    [Id(10), JsonIgnore] public bool InProcess { get; init; }

    /// <summary>The certificate's own key, if <see cref="CertificateKey"/> is that of the worker's volume. Set by the server.</summary>
    [Id(11), JsonIgnore] public string? PresentedKey { get; init; }

    /// <summary>
    /// The label in which a worker reports how many sessions it can hold while they wait for a person, in addition to
    /// <see cref="MaxConcurrency"/>. A label is used because every release accepts labels.
    /// </summary>
    public const string MaxWaitingLabel = "max_waiting";

    /// <summary>
    /// The label with which a worker reports that it resumes sessions that are waiting for a person after it restarts. Such a worker may
    /// shut down while it holds those sessions.
    /// </summary>
    public const string ResumesLabel = "resumes";

    private const int MaxWaitingUpperBound = 1_000;

    /// <summary>Whether <see cref="ResumesLabel"/> is set.</summary>
    [JsonIgnore]
    public bool CanResumeSessions => Labels.GetValueOrDefault(ResumesLabel) == "true";

    /// <summary>The value of <see cref="MaxWaitingLabel"/>, or 0 if the worker does not set the label.</summary>
    [JsonIgnore]
    public int MaxWaiting =>
        Labels.TryGetValue(MaxWaitingLabel, out var text) && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Math.Min(number, MaxWaitingUpperBound)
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

    /// <summary>The idle SSH logins that the worker wants to keep open. Omitted if there are none.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<SharedLoginReport> SharedLogins { get; init; }
}

/// <summary>A run that the worker believes is assigned to it.</summary>
/// <param name="Waits">
/// Whether the run's command is queued on the worker until another command finishes, because of the worker's
/// <see cref="AgentRegistration.MaxConcurrency"/>.
/// </param>
[GenerateSerializer, Alias("cavra.held-session"), Immutable]
public sealed record HeldSession(
    SessionId SessionId,
    AssignmentId AssignmentId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Waits = false
);

/// <summary>The response to a heartbeat. A null state means that the worker is not registered.</summary>
/// <param name="Revoked">The assignments that the worker must stop.</param>
/// <param name="MayStart">
/// False if the heartbeat was received but the worker's lease was not renewed, because a run may be about to continue without the worker.
/// </param>
[GenerateSerializer, Alias("cavra.heartbeat-reply"), Immutable]
public sealed record HeartbeatReply(WorkerState? State, ImmutableArray<AssignmentId> Revoked, bool MayStart = true)
{
    /// <summary>The IDs of the reported SSH logins that the worker may keep open. Omitted if the worker reported none.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<int> ConfirmedLogins { get; init; }
}
