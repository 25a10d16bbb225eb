using Cavra.Actors.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Checks that a grain call succeeds.</summary>
internal sealed class GrainRuntimeHealthCheck(IGrainFactory grains) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var flags = grains.GetGrain<IFeatureFlags>("all");
        await flags.IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, ReadinessCheckExtensions.ProbeTenant).WaitAsync(cancellationToken);
        return HealthCheckResult.Healthy();
    }
}
