using System.Net;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>Sets up the routes through jump hosts for a process that logs in to its hosts itself.</summary>
internal sealed class JumpHostRouter(NetworkTargetResolver targets, SshConnectionPool connections)
{
    /// <summary>
    /// Adds a listener to the sandbox for each route. Jump host logins run in separate sandboxes, so the process has no network path to a
    /// jump host, no access to its key, and no control over where it forwards.
    /// </summary>
    /// <exception cref="SandboxException">A jump host has an address that steps are not allowed to reach.</exception>
    internal async Task<SandboxRequest> AddRoutesAsync(
        SandboxRequest request, ConnectorLaunch launch, MultiHostOutputReader lines, CancellationToken cancellationToken)
    {
        var firstHops = await targets.ResolveTargetsAsync([.. launch.Routes.Select(route => route.FirstHop)], cancellationToken);
        var loginRequest = request with { HoldsConnection = true, HasInput = false, Cwd = "/work", ReadOnlyMounts = [], SecretEnvironment = [] };
        var listeners = launch.Routes.Select(
            route => new PinnedNetworkTarget(route.LocalAddress, IPAddress.Parse(route.LocalAddress), route.Hops[^1].Port)
            {
                OpenTunnel = ct => connections.OpenTunnelAsync(
                    loginRequest with { Network = firstHops.Pinned }, route.Hops, failure => lines.SetRouteFailure(route.Hops[^1].Host, failure), ct),
            });
        return request with
        {
            Network = [.. request.Network, .. listeners],
            Credentials = [.. request.Credentials.Where(file => !launch.WithheldCredentials.Contains(file.Id, StringComparer.Ordinal))],
        };
    }
}
