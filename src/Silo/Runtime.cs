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

/// <summary>Orleans in this process: a silo, alone or one of a cluster, or a client of silos (docs/guides/cluster.md).</summary>
internal static class Runtime
{
    private const string Invariant = "Npgsql";

    private const int MostConnections = 10;

    // Orleans gives a silo up after so many probes in a row that were not answered.
    private const int MissedProbes = 3;

    // An answer that died with its silo is not worth a longer wait. What sends to other systems says its own time ([ResponseTimeout]).
    private static readonly TimeSpan ClientPatience = TimeSpan.FromSeconds(10);

    internal static IServiceCollection AddGrainRuntime(this IServiceCollection services, SiloSettings settings)
    {
        var cluster = settings.Cluster;
        // Before Orleans' own, which it asks in their order.
        services.AddSingleton<IGrainInterfaceTypeProvider, GrainInterfaceNames>();
        services.AddSingleton<GrainMetrics>();
        services.AddSingleton<IOutgoingGrainCallFilter>(static s => s.GetRequiredService<GrainMetrics>());
        if (cluster.IsClient) return services.AddOrleansClient(client => AddClient(client, settings)).AddHostedService<ChangePublisher>();
        // Started in this order: reminders are there before the grains, and deaths are looked for in a membership that this silo has joined.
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
        // Gateways that came or went are seen soon: a host must find another when its own is killed.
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

    // Its log stream would show every tenant's lines.
    private static void Watch(DashboardOptions options) => options.HideTrace = true;

    private static void Watch(ClusterMembershipOptions options, TimeSpan deadAfter)
    {
        options.NumMissedProbesLimit = MissedProbes;
        options.ProbeTimeout = deadAfter / MissedProbes;
        // A machine under load is no reason to wait four times as long.
        options.MaxProbeTimeout = options.ProbeTimeout * 2;
        options.TableRefreshTimeout = TimeSpan.FromSeconds(15);
        // When all were killed at once, who joins waits until the signs of life in the table are this old: 40 s, not Orleans' 90. Hosts of the last
        // release give one every 30 s, and are not to look dead.
        (options.IAmAliveTablePublishTimeout, options.NumMissedTableIAmAliveLimit) = (TimeSpan.FromSeconds(10), 4);
    }

    // The providers name their tables without a schema (migration 0050). They share one pool, which leaves the server's connections to the storage.
    internal static string ConnectionString(PostgresStorage storage) => new NpgsqlConnectionStringBuilder(storage.WriterConnectionString)
    {
        SearchPath = "orleans",
        ApplicationName = "cavra-orleans",
        MinPoolSize = 0,
        MaxPoolSize = MostConnections,
    }.ConnectionString;
}
