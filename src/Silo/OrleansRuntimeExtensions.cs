using Cavra.Actors.Assurance;
using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Silo.Changes;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Streams;
using Cavra.Actors.Silo.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cavra.Actors.Silo;

/// <summary>Configures Orleans in this process as a single silo, a silo in a cluster, or a client (docs/guides/availability.md).</summary>
internal static class OrleansRuntimeExtensions
{
    private const string AdoNetInvariant = "Npgsql";

    // Orleans allocates the cache's tables at startup, which takes 19 MB for the default of one million entries.
    private const int MaxCachedGrainLocations = 100_000;

    // Orleans declares a silo dead after this many consecutive unanswered probes.
    private const int MaxMissedProbes = 3;

    // Fail fast if the silo dies mid-call. Grain methods that call external systems set their own `[ResponseTimeout]`.
    private static readonly TimeSpan ClientResponseTimeout = TimeSpan.FromSeconds(10);

    internal static IServiceCollection AddGrainRuntime(this IServiceCollection services, SiloSettings settings)
    {
        var cluster = settings.Cluster;
        // Register before the Orleans provider, because providers are queried in registration order.
        services.AddSingleton<IGrainInterfaceTypeProvider, CachingGrainInterfaceTypeProvider>();
        services.AddSingleton<GrainMetrics>();
        services.AddSingleton<IOutgoingGrainCallFilter>(static s => s.GetRequiredService<GrainMetrics>());
        if (cluster.IsClient) return services.AddOrleansClient(client => ConfigureClient(client, settings)).AddHostedService<ChangePublisher>();
        // Hosted services start in registration order. Reminders must be migrated before the grains start, and dead silos can be detected
        // only after this silo has joined the cluster.
        services.AddHostedService<ReminderMigrationService>();
        services.AddHostedService<SubscriptionCleanupService>();
        var ports = new SiloPortReservation(cluster);
        services.AddOrleans(silo => ConfigureSilo(silo, settings, ports));
        services.AddHostedService(_ => ports);
        services.AddHostedService<SiloFailureRecoveryService>();
        services.AddHostedService<ChangePublisher>();
        return cluster.IsShared ? services.AddHostedService(s => ActivatorUtilities.CreateInstance<MembershipStoreMonitor>(s, cluster)) : services;
    }

    private static void ConfigureSilo(ISiloBuilder silo, SiloSettings settings, SiloPortReservation ports)
    {
        var cluster = settings.Cluster;
        if (settings.TracesGrainCalls) silo.AddActivityPropagation();
        // Register after Orleans' providers: the last one to set a property wins.
        silo.Services.AddSingleton<Orleans.Metadata.IGrainPropertiesProvider, ReleasedGrainNameProvider>();
        silo.Services.AddSingleton<GrainReloader>().AddSingleton<IConfigureGrainContextProvider>(s => s.GetRequiredService<GrainReloader>());
        silo.Configure<SiloMessagingOptions>(o => o.CancelRequestOnTimeout = true);
        silo.Configure<GrainDirectoryOptions>(o => o.CacheSize = MaxCachedGrainLocations);
        if (cluster.IsShared)
        {
            silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster.Id, cluster.Id));
            silo.ConfigureEndpoints(cluster.Address, ports.SiloPort, ports.GatewayPort, listenOnAnyHostAddress: false);
            if (cluster.RedisConnectionString is { } redis)
                silo.UseRedisClustering(options => RedisMembershipConfigurator.Configure(options, redis));
            else
                silo.UseAdoNetClustering(o =>
                    o.Configure<SiloStorage>(
                        (options, storage) =>
                            (options.Invariant, options.DataSource) = (AdoNetInvariant, storage.Storage.GetOrleansDataSource())
                    )
                );
            silo.Configure<ClusterMembershipOptions>(o => ConfigureFailureDetection(o, cluster.DeadSiloTimeout));
            if (cluster.Tls is { } tls) silo.UseClusterTls(LoadAndRegisterCertificates(silo.Services, tls), cluster.WorkerGateway);
        }
        else
        {
            silo.UseLocalhostClustering(ports.SiloPort, ports.GatewayPort, primarySiloEndpoint: null, serviceId: cluster.Id, clusterId: cluster.Id);
            SingleSiloConfigurator.Configure(silo);
        }

        if (cluster.HasDashboard) silo.AddDashboard(ConfigureDashboard);
        ConfigureDatabaseProviders(silo);
        silo.AddEventStreams();
    }

    /// <summary>Stores reminders, stream subscriptions and audit schedules in the database, whichever store holds the membership.</summary>
    private static void ConfigureDatabaseProviders(ISiloBuilder silo)
    {
        silo.UseAdoNetReminderService(o => o.Configure<SiloStorage>((options, storage) =>
            (options.Invariant, options.DataSource) = (AdoNetInvariant, storage.Storage.GetOrleansDataSource())));
        foreach (var name in (string[])[ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, AuditSchedule.StorageName])
        {
            silo.AddAdoNetGrainStorage(name, o => o.Configure<SiloStorage, Serializer>((options, storage, serializer) =>
            {
                (options.Invariant, options.DataSource) = (AdoNetInvariant, storage.Storage.GetOrleansDataSource());
                options.DeleteStateOnClear = true;
                // The default JSON serializer stores C# type names. This one stores aliases, which survive renames.
                options.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
            }));
        }
    }

    private static void ConfigureClient(IClientBuilder client, SiloSettings settings)
    {
        var cluster = settings.Cluster;
        if (settings.TracesGrainCalls) client.AddActivityPropagation();
        client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster.Id, cluster.Id));
        if (cluster.RedisConnectionString is { } redis)
            client.UseRedisClustering(options => RedisMembershipConfigurator.Configure(options, redis));
        else
            client.UseAdoNetClustering(o =>
                o.Configure<SiloStorage>(
                    (options, storage) =>
                        (options.Invariant, options.DataSource) = (AdoNetInvariant, storage.Storage.GetOrleansDataSource())
                )
            );
        // Refresh the gateway list often, so that a client finds another gateway quickly when its silo is killed.
        client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = cluster.DeadSiloTimeout);
        client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = ClientResponseTimeout);
        client.Configure<ClientMessagingOptions>(o => o.CancelRequestOnTimeout = true);
        if (cluster.Tls is { } tls) client.UseTls(LoadAndRegisterCertificates(client.Services, tls).ConfigureMutualTls);
        client.AddEventStreams();
        client.UseConnectionRetryFilter<SiloConnectionRetryFilter>();
        if (cluster is { HasDashboard: true, Role: ClusterRole.Client }) client.AddDashboard(ConfigureDashboard);
    }

    private static ClusterTlsConfigurator LoadAndRegisterCertificates(IServiceCollection services, ClusterTlsFiles files)
    {
        var certificates = ClusterTlsConfigurator.FromFiles(files);
        services.AddSingleton(certificates.Files);
        return certificates;
    }

    // Hide the dashboard's log stream, because it would show the logs of all tenants.
    private static void ConfigureDashboard(DashboardOptions options) => options.HideTrace = true;

    private static void ConfigureFailureDetection(ClusterMembershipOptions options, TimeSpan deadAfter)
    {
        options.NumMissedProbesLimit = MaxMissedProbes;
        options.ProbeTimeout = deadAfter / MaxMissedProbes;
        // Under load, let the probe timeout grow to twice its value instead of the default four times.
        options.MaxProbeTimeout = options.ProbeTimeout * 2;
        options.TableRefreshTimeout = TimeSpan.FromSeconds(15);
        // If all silos were killed at once, a joining silo waits until their heartbeats in the membership table are 40 s old (the Orleans
        // default is 90 s).
        (options.IAmAliveTablePublishTimeout, options.NumMissedTableIAmAliveLimit) = (TimeSpan.FromSeconds(10), 4);
    }
}
