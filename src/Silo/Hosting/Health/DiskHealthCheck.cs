using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>Checks the free space for evidence anchors, sealed credentials and the private database.</summary>
internal sealed class DiskHealthCheck(ServerSettings settings) : IHealthCheck
{
    // PostgreSQL needs 16 MiB to create the next segment of its write-ahead log.
    private const long MinFreeBytes = 16 << 20;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var hasSpace = new DriveInfo(settings.Data.Root).AvailableFreeSpace >= MinFreeBytes;
        return Task.FromResult(hasSpace ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy("the data directory's disk is full"));
    }
}
