using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>A run's request to lock its targets.</summary>
/// <param name="Session">The requesting run.</param>
/// <param name="Targets">All targets in the run's plan.</param>
/// <param name="Since">When the run first requested the locks. Older requests are served first.</param>
[GenerateSerializer, Alias("cavra.target-request"), Immutable]
public sealed record TargetRequest(SessionId Session, ImmutableArray<string> Targets, DateTimeOffset Since);

/// <summary>The result of a request to lock targets.</summary>
[GenerateSerializer, Alias("cavra.target-reply"), Immutable]
public sealed record TargetReply
{
    /// <summary>Whether the run holds the locks on all of its targets.</summary>
    [Id(0)] public required bool Taken { get; init; }

    /// <summary>If the locks were not acquired, the runs that hold each target or are ahead in the queue.</summary>
    [Id(1)] public ImmutableArray<TargetLockView> Locks { get; init; } = [];

    /// <summary>
    /// If the locks were acquired, the past actions on the targets that are still within an action budget's window, oldest first.
    /// </summary>
    [Id(2)] public ImmutableArray<TargetAction> Actions { get; init; } = [];
}

/// <summary>An attempt of a step that has an action budget, recorded against one target.</summary>
[GenerateSerializer, Alias("cavra.target-action"), Immutable]
public sealed record TargetAction(string Target, SessionId Session, int Step, int Attempt, DateTimeOffset At);
