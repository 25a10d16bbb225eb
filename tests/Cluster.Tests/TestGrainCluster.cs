using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Two silos and a client on Orleans' TestingHost. Each is configured by <see cref="CavraSiloExtensions.AddCavraSilo"/>, as in production, with the role
/// <c>silo</c> or <c>client</c>. TestingHost replaces only the membership table, the grain directory and the network.
/// </summary>
internal sealed class TestGrainCluster : IAsyncDisposable
{
    private const short SiloCount = 2;

    private TestGrainCluster(InProcessTestCluster host) => Host = host;

    public InProcessTestCluster Host { get; }

    public IClusterClient Client => Host.Client;

    /// <summary>The services of the cluster client, which plays the role of an API server.</summary>
    public IServiceProvider ClientServices => Host.Client.ServiceProvider;

    /// <summary>The services of each running silo.</summary>
    public IReadOnlyList<IServiceProvider> Silos => [.. Host.GetActiveSilos().Select(silo => silo.ServiceProvider)];

    public static async Task<TestGrainCluster> StartAsync(string database, string dataDirectory, ClusterSetup setup)
    {
        var builder = new InProcessTestClusterBuilder(SiloCount);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSiloHost((_, host) =>
        {
            AddServer(host, "silo", database, dataDirectory, setup);
            setup.ConfigureSilo?.Invoke(host.Services);
        });
        builder.ConfigureClientHost(host => AddServer(host, "client", database, dataDirectory, setup));
        var cluster = builder.Build();
        await cluster.DeployAsync();
        return new(cluster);
    }

    /// <summary>Kills the oldest silo.</summary>
    public Task KillSiloAsync() => Host.KillSiloAsync(Host.GetActiveSilos().First());

    /// <summary>Kills the oldest silo and starts another.</summary>
    public async Task KillAndReplaceSiloAsync()
    {
        await KillSiloAsync();
        await Host.StartAdditionalSiloAsync();
    }

    public async ValueTask DisposeAsync() => await Host.DisposeAsync();

    private static void AddServer(IHostApplicationBuilder host, string role, string database, string dataDirectory, ClusterSetup setup)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["DATABASE"] = database,
            ["CLUSTER:ROLE"] = role,
            ["CLUSTER:DEAD_AFTER"] = "3s",
            // The fake workers send no heartbeats and do not respond to pings.
            ["WORKERS:OFFLINE_AFTER"] = "1d",
            ["WORKERS:PING"] = "1h",
        };
        foreach (var (key, value) in setup.Settings) settings[key] = value;
        var services = host.Services;
        services.AddSingleton(TimeProvider.System);
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(settings).Build();
        var storage = CavraSiloExtensions.OpenStorage(configuration, dataDirectory, role, TimeProvider.System, NullLoggerFactory.Instance);
        services.AddCavraSilo(configuration, dataDirectory, storage);
        services.Configure<ClientMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromSeconds(30));
        // Tests run the recovery sweep themselves, so that they control when a grain is activated.
        foreach (var recovery in services.Where(s => !s.IsKeyedService && s.ImplementationType == typeof(StartupRecoveryService)).ToList())
            services.Remove(recovery);
        if (role == "silo" && setup.Clock is { } clock) UseTestClock(services, clock);
    }

    /// <summary>Grains, their timers and reminders use the test's clock. Networking and the database keep real time.</summary>
    private static void UseTestClock(IServiceCollection services, TimeProvider clock)
    {
        services.AddSingleton(clock);
        string[] realTime =
        [
            TimeProviderNames.Membership, TimeProviderNames.Messaging, TimeProviderNames.GrainDirectory, TimeProviderNames.ActivationManagement,
            TimeProviderNames.SystemTimers,
        ];
        foreach (var name in realTime) services.AddKeyedSingleton(name, TimeProvider.System);
    }
}

/// <summary>A test's overrides of the production cluster configuration.</summary>
internal sealed record ClusterSetup
{
    /// <summary>Settings by configuration key, such as <c>WORKERS:PING</c>.</summary>
    public Dictionary<string, string> Settings { get; init; } = [];

    public AdvancingClock? Clock { get; init; }

    /// <summary>Runs after the production registrations of each silo.</summary>
    public Action<IServiceCollection>? ConfigureSilo { get; init; }
}
