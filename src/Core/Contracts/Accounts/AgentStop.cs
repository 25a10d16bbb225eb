namespace Cavra.Actors.Accounts;

/// <summary>All agents of a tenant are stopped.</summary>
/// <param name="Reason">Why.</param>
/// <param name="By">Who stopped them.</param>
/// <param name="At">When.</param>
public sealed record AgentStop(string Reason, string By, DateTimeOffset At);
