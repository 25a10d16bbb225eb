using Cavra.Actors.Storage;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Grains in this process on a real database of their own, with a clock that the test moves. A test project derives its host, which names the grains
/// and what they need.
/// </summary>
public abstract class StoredSilo(TestStorage storage, ManualTimeProvider time) : IAsyncDisposable
{
    private ServiceProvider? _services;

    /// <summary>The clock.</summary>
    public ManualTimeProvider Time => time;

    /// <summary>The reminders, which outlive the process.</summary>
    public MemoryReminders Reminders { get; } = new();

    /// <summary>The grains' persistent state, which outlives the process.</summary>
    public MemoryGrainStorage GrainStorage { get; } = new();

    /// <summary>The silo that runs now.</summary>
    public VirtualSilo Grains => _services!.GetRequiredService<VirtualSilo>();

    /// <summary>What the grains have stored.</summary>
    protected PostgresStorage Stores => storage.Stores;

    /// <summary>The process is killed and another one started after some time.</summary>
    public async Task RestartAsync(TimeSpan after = default)
    {
        Grains.Crash();
        await _services!.DisposeAsync();
        Time.Advance(after);
        await BeginAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _services!.DisposeAsync();
        await storage.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts a host on a fresh database.</summary>
    protected static async Task<T> StartAsync<T>(Func<TestStorage, T> make)
        where T : StoredSilo
    {
        var host = make(await TestStorage.OpenAsync());
        await host.BeginAsync();
        return host;
    }

    /// <summary>Adds what the grains take from the container, but for the clock, the reminders and the log.</summary>
    protected abstract void AddServices(IServiceCollection services);

    /// <summary>Names the grains.</summary>
    protected abstract void AddGrains(VirtualSiloOptions options);

    private async Task BeginAsync()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddSingleton<TimeProvider>(Time).AddSingleton<IReminderStore>(Reminders).AddSingleton(GrainStorage);
        AddServices(services);
        services.AddVirtualSilo(options =>
        {
            AddGrains(options);
            // The database answers in real time, while the test's clock runs ahead.
            options.CallTimeout = options.Collection.ActivationTimeout = TimeSpan.FromDays(1);
        });
        _services = services.BuildServiceProvider();
        await Grains.StartAsync();
    }
}
