using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Fails until startup is complete. The port opens before <c>dev.json</c> is written, and local clients need that file.</summary>
internal sealed class StartupHealthCheck(ServerListeningSignal listening) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(listening.WhenListening.IsCompleted ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy("the server is starting"));
}
