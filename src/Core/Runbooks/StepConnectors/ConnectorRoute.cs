namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>A path through jump hosts that the worker provides to a process. The process logs in to the host at its end.</summary>
/// <param name="LocalAddress">The address at which the host's port appears in the sandbox.</param>
/// <param name="FirstHop">The first jump host, as <c>host:port</c>.</param>
/// <param name="Way">The jump hosts in order, followed by the host.</param>
public sealed record ConnectorRoute(string LocalAddress, string FirstHop, ImmutableArray<ConnectorLogin> Way);
