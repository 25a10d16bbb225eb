using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>The locks that a waiting run can take over from one paused run.</summary>
/// <param name="HeldBySession">The paused run.</param>
/// <param name="Targets">Its locks that block the waiting run.</param>
/// <param name="PauseEventId">The event that paused it. The takeover does not apply to a later pause.</param>
/// <param name="HasUnknownOutcome">Whether one of its commands may still be running, so that a takeover needs <c>confirm_ended</c>.</param>
[GenerateSerializer, Alias("cavra.lock-takeover"), Immutable]
public sealed record LockTakeover(SessionId HeldBySession, ImmutableArray<string> Targets, long PauseEventId, bool HasUnknownOutcome);
