using System.Net;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

// Sets up routes through jump hosts for a process that logs in to its hosts itself.
internal sealed partial class CommandProcess
{
    /// <summary>
    /// Adds a listener to the sandbox for each route. Jump host logins run in separate sandboxes, so the process has no network path to a
    /// jump host, no access to its key, and no control over where it forwards.
    /// </summary>
    /// <exception cref="SandboxException">A jump host has an address that steps are not allowed to reach.</exception>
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
