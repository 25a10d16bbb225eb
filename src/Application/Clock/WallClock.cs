namespace Cavra.Actors.Application.Clock;

/// <summary>
/// Provides the wall clock, as opposed to the steady clock. Use it for times that other systems check against their own clocks, such as
/// those in tokens, certificates and request signatures.
/// </summary>
public sealed record WallClock(TimeProvider Time);
