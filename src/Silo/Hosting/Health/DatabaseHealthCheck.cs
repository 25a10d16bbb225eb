using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Checks that the database responds and accepts writes.</summary>
internal sealed class DatabaseHealthCheck(SiloStorage database) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problem = await FindProblemAsync(cancellationToken).WaitAsync(cancellationToken);
        return problem is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(problem);
    }

    private async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        await database.Storage.Sessions.FindActiveSessionAsync(ReadinessCheckExtensions.ProbeTenant, "none", cancellationToken);
        return await database.Storage.FindWriteProblemAsync(cancellationToken);
    }
}
