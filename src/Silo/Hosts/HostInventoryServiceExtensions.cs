using Cavra.Actors.Application.Clouds;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Kubernetes;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Clouds;
using Cavra.Actors.Databases;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage;
using Cavra.Actors.Targets;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>Registers the host inventory.</summary>
internal static class HostInventoryServiceExtensions
{
    /// <summary>Adds the inventory, with a directory and an editor for each kind of target.</summary>
    public static IServiceCollection AddHostInventory(this IServiceCollection services) => services
        .AddTargetKind<InventoryHost, HostEditor>(s => s.Hosts)
        .AddTargetKind<KubernetesCluster, KubeClusterEditor>(s => s.KubeClusters)
        .AddTargetKind<InventoryDatabase, DatabaseEditor>(s => s.Databases)
        .AddTargetKind<InventoryCloud, CloudEditor>(s => s.Clouds)
        .AddSingleton<InventoryDirectory>()
        .AddSingleton<SharedLoginAuthorizer>()
        .AddStepChecks(s => s.GetRequiredService<SiloSettings>().Cluster.IsShared);

    /// <summary>Adds the background service that imports the configured inventory sources.</summary>
    public static IServiceCollection AddHostImports(this IServiceCollection services, SiloSettings settings)
    {
        HostSourceReader.AddHttpClient(services);
        return services.AddHostedService(s => ActivatorUtilities.CreateInstance<HostImportService>(s, settings.HostSources));
    }

    private static IServiceCollection AddTargetKind<T, TEditor>(this IServiceCollection services, Func<PostgresStorage, IRegistryReader<T>> getReader)
        where T : class, IInventoryTarget, IRegistryItem<T>
        where TEditor : TargetEditor<T> => services
        .AddRegistryDirectory(getReader)
        .AddSingleton<IInventorySource, InventorySource<T>>()
        .AddSingleton<TEditor>()
        .AddSingleton<TargetEditor<T>>(provider => provider.GetRequiredService<TEditor>())
        .AddSingleton<ITargetProposalEditor>(provider => provider.GetRequiredService<TEditor>());
}
