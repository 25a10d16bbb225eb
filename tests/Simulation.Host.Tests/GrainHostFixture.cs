using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos.Tests;

/// <summary>Hosts a virtual silo with the grains of this assembly.</summary>
internal sealed class GrainHostFixture : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The maximum amount of virtual time that <see cref="AdvanceTimeUntilAsync"/> advances.</summary>
    public static readonly TimeSpan MaxVirtualTime = TimeSpan.FromHours(20);

    private readonly ServiceProvider _services;

    private GrainHostFixture(ServiceProvider services, ManualTimeProvider time)
    {
        (_services, Time) = (services, time);
        Silo = services.GetRequiredService<VirtualSilo>();
    }

    public VirtualSilo Silo { get; }

    public ManualTimeProvider Time { get; }

    public IServiceProvider Services => _services;

    public GrainTestProbe Probe => _services.GetRequiredService<GrainTestProbe>();

    public static async Task<GrainHostFixture> StartAsync(
        Action<VirtualSiloOptions>? configure = null, Action<IServiceCollection>? services = null, ManualTimeProvider? time = null)
    {
        var fixture = Create(configure, services, time);
        await fixture.Silo.StartAsync();
        return fixture;
    }

    public static GrainHostFixture Create(
        Action<VirtualSiloOptions>? configure = null,
        Action<IServiceCollection>? services = null,
        ManualTimeProvider? time = null
    )
    {
        time ??= new ManualTimeProvider();
        var collection = new ServiceCollection();
        collection.AddSingleton<TimeProvider>(time);
        collection.AddSingleton<GrainTestProbe>();
        collection.AddVirtualSilo(options =>
        {
            options.AddGrains(typeof(GrainHostFixture).Assembly);
            configure?.Invoke(options);
        });
        collection.AddSingleton<MemoryReminderStore>();
        collection.AddSingleton<IReminderStore>(s => s.GetRequiredService<MemoryReminderStore>());
        services?.Invoke(collection);
        return new GrainHostFixture(collection.BuildServiceProvider(), time);
    }

    public T GetGrain<T>(string key) where T : IGrainWithStringKey => Silo.GetGrain<T>(key);

    public T GetService<T>() where T : notnull => _services.GetRequiredService<T>();

    public async ValueTask DisposeAsync()
    {
        foreach (var barrier in Probe.Barriers.Values)
            barrier.Open();
        await _services.DisposeAsync();
    }

    /// <summary>
    /// Advances virtual time in one-second steps until the task completes. Virtual time runs faster than other threads, so set any timeout
    /// that must not fire first to more than <see cref="MaxVirtualTime"/>.
    /// </summary>
    public async Task AdvanceTimeUntilAsync(Task task)
    {
        for (var elapsed = TimeSpan.Zero; !task.IsCompleted; elapsed += TimeSpan.FromSeconds(1))
        {
            elapsed.ShouldBeLessThan(MaxVirtualTime, "it does not end");
            Time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }
    }

    public static Task<T> WaitWithTimeoutAsync<T>(Task<T> task) => task.WaitAsync(WaitTimeout);

    public static Task WaitWithTimeoutAsync(Task task) => task.WaitAsync(WaitTimeout);
}
