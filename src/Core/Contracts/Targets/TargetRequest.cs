using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>What a session wants.</summary>
/// <param name="Session">The session.</param>
/// <param name="Targets">Everything that its plan acts on.</param>
/// <param name="Since">When it began to want them; older first.</param>
[GenerateSerializer, Alias("cavra.target-request"), Immutable]
public sealed record TargetRequest(SessionId Session, ImmutableArray<string> Targets, DateTimeOffset Since);

/// <summary>How it stands with the targets that a session wants.</summary>
[GenerateSerializer, Alias("cavra.target-reply"), Immutable]
public sealed record TargetReply
{
    /// <summary>The session holds all of them.</summary>
    [Id(0)] public required bool Taken { get; init; }

    /// <summary>When not: who holds which of them, or comes first.</summary>
    [Id(1)] public ImmutableArray<TargetLockView> Locks { get; init; } = [];

    /// <summary>When taken: counted actions on them that a budget may still look back on, oldest first.</summary>
    [Id(2)] public ImmutableArray<TargetAction> Actions { get; init; } = [];
}

/// <summary>One counted action on a target: an attempt of a step that has an action budget.</summary>
[GenerateSerializer, Alias("cavra.target-action"), Immutable]
public sealed record TargetAction(string Target, SessionId Session, int Step, int Attempt, DateTimeOffset At);
