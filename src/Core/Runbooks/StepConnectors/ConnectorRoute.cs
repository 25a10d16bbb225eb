namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// A tunnel through jump hosts that the worker provides to a sandboxed process. The process logs in to the final host itself.
/// </summary>
/// <param name="LocalAddress">The address at which the host's port is available in the sandbox.</param>
/// <param name="FirstHop">The first jump host, as <c>host:port</c>.</param>
/// <param name="Hops">The jump hosts in order, followed by the target host.</param>
public sealed record ConnectorRoute(string LocalAddress, string FirstHop, ImmutableArray<ConnectorLogin> Hops);
