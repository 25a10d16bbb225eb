using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Dispatch;

#pragma warning disable CS1591
/// <summary>The dispatcher's part of <c>why</c>.</summary>
[GenerateSerializer, Alias("cavra.dispatch-explanation"), Immutable]
public sealed record DispatchExplanation(int? QueuePosition, ImmutableArray<WorkerFit> Workers);

/// <summary>One worker's fit; <paramref name="Rule"/> is the first rule that it failed.</summary>
[GenerateSerializer, Alias("cavra.worker-fit"), Immutable]
public sealed record WorkerFit(WorkerId WorkerId, WorkerState State, bool Fits, string? Rule, string? Detail);

/// <summary>The answer of <c>GET .../why</c>.</summary>
[GenerateSerializer, Alias("cavra.why-view"), Immutable]
public sealed record WhyView
{
    [Id(0)] public required TenantId TenantId { get; init; }
    [Id(1)] public required SessionState State { get; init; }
    [Id(2)] public required string WaitingFor { get; init; }
    [Id(3)] public int? QueuePosition { get; init; }
    [Id(4)] public DateTimeOffset? NextTryAt { get; init; }
    [Id(5)] public ImmutableArray<WorkerFit> Workers { get; init; } = [];
    [Id(6)] public ImmutableArray<TargetLockView> Locks { get; init; } = [];
    [Id(7)] public ImmutableArray<ApprovalId> Approvals { get; init; } = [];
}

/// <summary>A target that another session holds.</summary>
[GenerateSerializer, Alias("cavra.target-lock-view"), Immutable]
public sealed record TargetLockView(string Target, SessionId HeldBySession);
#pragma warning restore CS1591
