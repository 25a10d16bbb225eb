namespace Cavra.Actors.Accounts;

/// <summary>A suspension that blocks all AI agents of a tenant.</summary>
/// <param name="Reason">The reason for the suspension.</param>
/// <param name="By">The user who stopped the agents.</param>
/// <param name="At">When the agents were stopped.</param>
public sealed record AgentStop(string Reason, string By, DateTimeOffset At);
