namespace Cavra.Actors.Application.Clock;

/// <summary>The wall clock beside the steady one: for what others judge by their own clocks (tokens, certificates, signatures of requests).</summary>
/// <param name="Time">The clock.</param>
public sealed record WallClock(TimeProvider Time);
