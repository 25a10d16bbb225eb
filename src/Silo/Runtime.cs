using Cavra.Actors.Assurance;
using Cavra.Actors.Silo.Changes;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Streams;
using Cavra.Actors.Silo.Workers;
using Cavra.Actors.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Providers;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cavra.Actors.Silo;

/// <summary>Configures Orleans in this process as a single silo, a silo in a cluster, or a client (docs/guides/cluster.md).</summary>
internal static class Runtime
{
    private const string Invariant = "Npgsql";

    private const int MostConnections = 10;

    // Orleans declares a silo dead after this many consecutive unanswered probes.
    private const int MissedProbes = 3;

    // Fail fast if the silo dies mid-call. Grain methods that call external systems set their own `[ResponseTimeout]`.
    private static readonly TimeSpan ClientPatience = TimeSpan.FromSeconds(10);

    internal static IServiceCollection AddGrainRuntime(this IServiceCollection services, SiloSettings settings)
    {
        var cluster = settings.Cluster;
        // Register before the Orleans provider, because providers are queried in registration order.
        services.AddSingleton<IGrainInterfaceTypeProvider, GrainInterfaceNames>();
        services.AddSingleton<GrainMetrics>();
        services.AddSingleton<IOutgoingGrainCallFilter>(static s => s.GetRequiredService<GrainMetrics>());
        if (cluster.IsClient) return services.AddOrleansClient(client => AddClient(client, settings)).AddHostedService<ChangePublisher>();
        // Hosted services start in registration order. Reminders must be migrated before the grains start, and dead silos can be detected
        // only after this silo has joined the cluster.
        services.AddHostedService<ReminderMove>();
        services.AddHostedService<SubscriptionCleanup>();
        var ports = new HeldPorts(cluster);
        services.AddOrleans(silo => AddSilo(silo, settings, ports));
        services.AddHostedService(_ => ports);
        services.AddHostedService<SiloDeaths>();
        services.AddHostedService<ChangePublisher>();
        return cluster.IsShared ? services.AddHostedService(s => ActivatorUtilities.CreateInstance<MembershipWatch>(s, cluster)) : services;
    }

    private static void AddSilo(ISiloBuilder silo, SiloSettings settings, HeldPorts ports)
    {
        var cluster = settings.Cluster;
        if (settings.TracesGrainCalls) silo.AddActivityPropagation();
        // Register after Orleans' providers: the last one to set a property wins.
        silo.Services.AddSingleton<Orleans.Metadata.IGrainPropertiesProvider, ReleasedGrainNames>();
        if (cluster.IsShared)
        {
            silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster.Id, cluster.Id));
            silo.ConfigureEndpoints(cluster.Address, ports.Silo, ports.Gateway, listenOnAnyHostAddress: false);
            if (cluster.Redis is { } redis)
                silo.UseRedisClustering(options => RedisMembership.Configure(options, redis));
            else
                silo.UseAdoNetClustering(o =>
                    o.Configure<SiloStorage>(
                        (options, storage) => (options.Invariant, options.ConnectionString) = (Invariant, ConnectionString(storage.Storage))
                    )
                );
            silo.Configure<ClusterMembershipOptions>(o => Watch(o, cluster.DeadAfter));
            if (cluster.Tls is { } tls) silo.UseClusterTls(Certificates(silo.Services, tls), cluster.WorkerGateway);
        }
        else
        {
            silo.UseLocalhostClustering(ports.Silo, ports.Gateway, primarySiloEndpoint: null, serviceId: cluster.Id, clusterId: cluster.Id);
            LoneSilo.Configure(silo);
        }

        if (cluster.HasDashboard) silo.AddDashboard(Watch);
        UseDatabase(silo);
        silo.AddEventStreams();
    }

    /// <summary>Stores reminders, stream subscriptions and audit schedules in the database, whichever store holds the membership.</summary>
    private static void UseDatabase(ISiloBuilder silo)
    {
        silo.UseAdoNetReminderService(o => o.Configure<SiloStorage>((options, storage) =>
            (options.Invariant, options.ConnectionString) = (Invariant, ConnectionString(storage.Storage))));
        foreach (var name in (string[])[ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, AuditSchedule.StorageName])
        {
            silo.AddAdoNetGrainStorage(name, o => o.Configure<SiloStorage, Serializer>((options, storage, serializer) =>
            {
                (options.Invariant, options.ConnectionString) = (Invariant, ConnectionString(storage.Storage));
                options.DeleteStateOnClear = true;
                // The default JSON serializer stores C# type names. This one stores aliases, which survive renames.
                options.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
            }));
        }
    }

    private static void AddClient(IClientBuilder client, SiloSettings settings)
    {
        var cluster = settings.Cluster;
        if (settings.TracesGrainCalls) client.AddActivityPropagation();
        client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster.Id, cluster.Id));
        if (cluster.Redis is { } redis)
            client.UseRedisClustering(options => RedisMembership.Configure(options, redis));
        else
            client.UseAdoNetClustering(o =>
                o.Configure<SiloStorage>(
                    (options, storage) => (options.Invariant, options.ConnectionString) = (Invariant, ConnectionString(storage.Storage))
                )
            );
        // Refresh the gateway list often, so that a client finds another gateway quickly when its silo is killed.
        client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = cluster.DeadAfter);
        client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = ClientPatience);
        if (cluster.Tls is { } tls) client.UseTls(Certificates(client.Services, tls).Configure);
        client.AddEventStreams();
        client.UseConnectionRetryFilter<SiloConnectionRetryFilter>();
        if (cluster is { HasDashboard: true, Role: ClusterRole.Client }) client.AddDashboard(Watch);
    }

    private static ClusterCertificates Certificates(IServiceCollection services, ClusterTls files)
    {
        var certificates = ClusterCertificates.Load(files);
        services.AddSingleton(certificates.Files);
        return certificates;
    }

    // Hide the dashboard's log stream, because it would show the logs of all tenants.
    private static void Watch(DashboardOptions options) => options.HideTrace = true;

    private static void Watch(ClusterMembershipOptions options, TimeSpan deadAfter)
    {
        options.NumMissedProbesLimit = MissedProbes;
        options.ProbeTimeout = deadAfter / MissedProbes;
        // Under load, let the probe timeout grow to twice its value instead of the default four times.
        options.MaxProbeTimeout = options.ProbeTimeout * 2;
        options.TableRefreshTimeout = TimeSpan.FromSeconds(15);
        // If all silos were killed at once, a joining silo waits until their heartbeats in the membership table are 40 s old (the Orleans
        // default is 90 s). Servers on the previous release write a heartbeat every 30 s and must not appear dead.
        (options.IAmAliveTablePublishTimeout, options.NumMissedTableIAmAliveLimit) = (TimeSpan.FromSeconds(10), 4);
    }

    // The Orleans providers use unqualified table names, so set the search path (migration 0050). They share one small pool, which leaves
    // most database connections to Cavra's storage layer.
    internal static string ConnectionString(PostgresStorage storage) => new NpgsqlConnectionStringBuilder(storage.WriterConnectionString)
    {
        SearchPath = "orleans",
        ApplicationName = "cavra-orleans",
        MinPoolSize = 0,
        MaxPoolSize = MostConnections,
    }.ConnectionString;
}
