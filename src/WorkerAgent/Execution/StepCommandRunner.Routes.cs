using System.Net;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

// Runs a process that logs in to its hosts itself, and sets up its routes through jump hosts.
internal sealed partial class StepCommandRunner
{
    /// <summary>The maximum number of hosts from other batches that one process can ask to reach.</summary>
    private const int MaxDelegateHosts = 250;

    /// <summary>
    /// Runs the command for several hosts in one process that reports a result per host. A sandbox's network and certificates are fixed
    /// when it starts, so a process that needs hosts of other batches names them and is started again.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, StepExecutionResult>> RunOnMultipleHostsAsync(
        StepExecution step, ImmutableArray<PlannedHost> hosts, Func<Task> recordStart, Func<Task> ensureLease, StepOutputPump pump,
        CancellationToken cancellationToken)
    {
        using var lines = new MultiHostOutputReader(step, hosts, pump);
        var result = await RunCoreAsync(step, null, lines, recordStart, ensureLease, pump, cancellationToken);
        if (lines.NeededHosts is not { IsEmpty: false } needed)
            return lines.GetHostResults(result);
        if (needed.Length > MaxDelegateHosts)
            return lines.GetHostResults(StepExecutionResult.CreateNotRun(StepReason.ExitCode,
                $"the playbook delegates tasks to {needed.Length} hosts in other rollout waves, but the limit is {MaxDelegateHosts}. "
                + "Set 'rollout: {at_once: 100%}' on the step"));
        using var restarted = new MultiHostOutputReader(step, hosts, pump) { DelegateHosts = needed };
        return restarted.GetHostResults(await RunCoreAsync(step, null, restarted, recordStart, ensureLease, pump, cancellationToken));
    }

    /// <summary>
    /// Adds a listener to the sandbox for each route. Jump host logins run in separate sandboxes, so the process has no network path to a
    /// jump host, no access to its key, and no control over where it forwards.
    /// </summary>
    /// <exception cref="SandboxException">A jump host has an address that steps are not allowed to reach.</exception>
    private async Task<SandboxRequest> AddRoutesAsync(
        SandboxRequest request, ConnectorLaunch launch, MultiHostOutputReader lines, CancellationToken cancellationToken)
    {
        var firstHops = await targets.ResolveTargetsAsync([.. launch.Routes.Select(route => route.FirstHop)], cancellationToken);
        var loginRequest = request with { HoldsConnection = true, HasInput = false, Cwd = "/work", ReadOnlyMounts = [], SecretEnvironment = [] };
        var listeners = launch.Routes.Select(
            route => new PinnedNetworkTarget(route.LocalAddress, IPAddress.Parse(route.LocalAddress), route.Hops[^1].Port)
            {
                OpenTunnel = ct => _connections.OpenTunnelAsync(
                    loginRequest with { Network = firstHops.Pinned }, route.Hops, failure => lines.SetRouteFailure(route.Hops[^1].Host, failure), ct),
            });
        return request with
        {
            Network = [.. request.Network, .. listeners],
            Credentials = [.. request.Credentials.Where(file => !launch.WithheldCredentials.Contains(file.Id, StringComparer.Ordinal))],
        };
    }
}
