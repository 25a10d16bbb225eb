using Cavra.Actors.WorkerGateway;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>Checks that a server with the role <c>worker</c> is connected to the cluster.</summary>
internal sealed class WorkerHealthCheck(ClusterWorkerService worker) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await worker.HasChannelAsync().WaitAsync(cancellationToken)
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy("the worker is not connected to the cluster");
}
