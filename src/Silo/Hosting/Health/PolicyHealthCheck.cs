using Cavra.Actors.Policy.Rules;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Reports invalid policy data. The server stays ready, because the last valid data remains in use.</summary>
internal sealed class PolicyHealthCheck(PolicyDataProvider policy) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // The response is public, so the details of the problem go only to the log.
        var isStale = policy.Current is not null && policy.Problem is not null;
        return Task.FromResult(isStale
            ? HealthCheckResult.Degraded("the latest policy is invalid; the last valid policy remains active")
            : HealthCheckResult.Healthy());
    }
}
