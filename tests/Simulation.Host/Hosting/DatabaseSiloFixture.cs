using Cavra.Actors.Storage;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Hosts grains in-process on a real, dedicated database, with a clock that the test advances. A test project derives from this class to
/// register its grains and their services.
/// </summary>
public abstract class DatabaseSiloFixture(TestStorage storage, ManualTimeProvider time) : IAsyncDisposable
{
    private ServiceProvider? _services;

    public ManualTimeProvider Time => time;

    /// <summary>The reminder store, which survives restarts.</summary>
    public MemoryReminderStore Reminders { get; } = new();

    /// <summary>The persistent grain state, which survives restarts.</summary>
    public MemoryGrainStorage GrainStorage { get; } = new();

    /// <summary>The current silo.</summary>
    public VirtualSilo Grains => _services!.GetRequiredService<VirtualSilo>();

    /// <summary>The stores that the grains write to.</summary>
    protected PostgresStorage Stores => storage.Stores;

    /// <summary>Crashes the silo, advances the clock by <paramref name="downtime"/> and starts a new silo.</summary>
    public async Task RestartAsync(TimeSpan downtime = default)
    {
        Grains.Crash();
        await _services!.DisposeAsync();
        Time.Advance(downtime);
        await StartSiloAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _services!.DisposeAsync();
        await storage.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts a silo on a new database.</summary>
    protected static async Task<T> CreateAndStartAsync<T>(Func<TestStorage, T> factory)
        where T : DatabaseSiloFixture
    {
        var fixture = factory(await TestStorage.OpenAsync());
        await fixture.StartSiloAsync();
        return fixture;
    }

    /// <summary>Registers the services that the grains need, other than the clock, the reminder store and logging.</summary>
    protected abstract void AddServices(IServiceCollection services);

    protected abstract void AddGrains(VirtualSiloOptions options);

    private async Task StartSiloAsync()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddSingleton<TimeProvider>(Time).AddSingleton<IReminderStore>(Reminders).AddSingleton(GrainStorage);
        AddServices(services);
        services.AddVirtualSilo(options =>
        {
            AddGrains(options);
            // Use long timeouts, because the database responds in real time while the test clock runs ahead.
            options.CallTimeout = options.Collection.ActivationTimeout = TimeSpan.FromDays(1);
        });
        _services = services.BuildServiceProvider();
        await Grains.StartAsync();
    }
}
