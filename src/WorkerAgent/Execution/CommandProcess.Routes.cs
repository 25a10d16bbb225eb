using System.Net;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

// Routes to hosts behind jump hosts, for a process that logs in to its hosts itself.
internal sealed partial class CommandProcess
{
    /// <summary>
    /// Adds a listener for each route to the sandbox. The logins at the jump hosts run in other sandboxes, so the process has neither a network
    /// path to a jump host nor its key, and cannot choose where the jump host forwards to.
    /// </summary>
    /// <exception cref="SandboxException">A jump host has an address that steps may not reach.</exception>
    private async Task<SandboxRequest> AddRoutesAsync(
        SandboxRequest request, ConnectorLaunch launch, HostLines lines, CancellationToken cancellationToken)
    {
        var firstHops = await targets.Resolve([.. launch.Routes.Select(route => route.FirstHop)], cancellationToken);
        var login = request with { HoldsConnection = true, HasInput = false, Cwd = "/work", Tools = [], SecretEnvironment = [] };
        var listeners = launch.Routes.Select(route => new PinnedTarget(route.LocalAddress, IPAddress.Parse(route.LocalAddress), route.Way[^1].Port)
        {
            Through = stop => _connections.ForwardAsync(
                login with { Network = firstHops.Pinned }, route.Way, failure => lines.SetRouteFailure(route.Way[^1].Host, failure), stop),
        });
        return request with
        {
            Network = [.. request.Network, .. listeners],
            Credentials = [.. request.Credentials.Where(file => !launch.WithheldCredentials.Contains(file.Id, StringComparer.Ordinal))],
        };
    }
}
