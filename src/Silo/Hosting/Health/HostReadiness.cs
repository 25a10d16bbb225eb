using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>
/// What <c>/readyz</c> asks of every host: a start that is over, a database that answers and writes, room on the disk, and grains that run.
/// </summary>
internal static class HostReadiness
{
    private static readonly TenantId Tenant = new("readiness");

    /// <summary>Adds the probes.</summary>
    public static void AddHostReadiness(this IServiceCollection services)
    {
        // The port answers before dev.json is written: a client that comes in between would find no API.
        services.AddSingleton(s => new ReadinessProbe("start", _ =>
            s.GetRequiredService<HostListening>().Since.IsCompleted ? Task.CompletedTask : throw new NotReadyException("the server is starting")));
        services.AddSingleton(s => new ReadinessProbe("database", async cancellationToken =>
        {
            await s.GetRequiredService<ISessionReader>().LiveSession(Tenant, "none", cancellationToken);
            var problem = await s.GetRequiredService<SiloStorage>().Storage.FindWriteProblemAsync(cancellationToken);
            if (problem is not null) throw new NotReadyException(problem);
        }));
        services.AddSingleton(s => new ReadinessProbe("disk", _ => DataDisk.Check(s.GetRequiredService<ServerSettings>().Data.Root)));
        services.AddSingleton(s => new ReadinessProbe("runtime", _ =>
            s.GetRequiredService<IGrainFactory>().GetGrain<IFeatureFlags>("all").IsEnabled(FeatureFlagNames.WorkerOrchestration, Tenant)
        ));
    }
}
