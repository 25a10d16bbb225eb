using Cavra.Actors.Application.Databases;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Kubernetes;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>Registers the host inventory.</summary>
internal static class HostInventoryServiceExtensions
{
    /// <summary>Adds the directories and editors of hosts, Kubernetes clusters and databases.</summary>
    public static IServiceCollection AddHostInventory(this IServiceCollection services) =>
        services.AddRegistryDirectory(s => s.Hosts).AddSingleton<HostEditor>().AddSingleton<SharedLoginAuthorizer>()
            .AddRegistryDirectory(s => s.KubeClusters).AddSingleton<KubeClusterEditor>()
            .AddRegistryDirectory(s => s.Databases).AddSingleton<DatabaseEditor>()
            .AddStepChecks(s => s.GetRequiredService<SiloSettings>().Cluster.IsShared);

    /// <summary>Adds the background service that imports the configured inventory sources.</summary>
    public static IServiceCollection AddHostImports(this IServiceCollection services, SiloSettings settings)
    {
        HostSourceReader.AddHttpClient(services);
        return services.AddHostedService(s => ActivatorUtilities.CreateInstance<HostImportService>(s, settings.HostSources));
    }
}
