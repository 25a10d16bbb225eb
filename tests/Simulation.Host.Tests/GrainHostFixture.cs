using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos.Tests;

/// <summary>Hosts a virtual silo with the grains of this assembly.</summary>
internal sealed class GrainHostFixture : IAsyncDisposable
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    /// <summary>The maximum amount of virtual time that <see cref="PassTimeUntil"/> advances.</summary>
    public static readonly TimeSpan MostTime = TimeSpan.FromHours(20);

    private readonly ServiceProvider _services;

    private GrainHostFixture(ServiceProvider services, ManualTimeProvider time)
    {
        (_services, Time) = (services, time);
        Host = services.GetRequiredService<VirtualSilo>();
    }

    public VirtualSilo Host { get; }

    public ManualTimeProvider Time { get; }

    public IServiceProvider Services => _services;

    public Probe Probe => _services.GetRequiredService<Probe>();

    public static async Task<GrainHostFixture> StartAsync(
        Action<VirtualSiloOptions>? configure = null, Action<IServiceCollection>? services = null, ManualTimeProvider? time = null)
    {
        var fixture = Create(configure, services, time);
        await fixture.Host.StartAsync();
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
        collection.AddSingleton<Probe>();
        collection.AddVirtualSilo(options =>
        {
            options.AddGrains(typeof(GrainHostFixture).Assembly);
            configure?.Invoke(options);
        });
        collection.AddSingleton<MemoryReminders>();
        collection.AddSingleton<IReminderStore>(s => s.GetRequiredService<MemoryReminders>());
        services?.Invoke(collection);
        return new GrainHostFixture(collection.BuildServiceProvider(), time);
    }

    public T Grain<T>(string key) where T : IGrainWithStringKey => Host.GetGrain<T>(key);

    public T Service<T>() where T : notnull => _services.GetRequiredService<T>();

    public async ValueTask DisposeAsync()
    {
        foreach (var gate in Probe.Gates.Values)
            gate.Open();
        await _services.DisposeAsync();
    }

    /// <summary>
    /// Advances virtual time in one-second steps until the task completes. Virtual time runs faster than other threads, so set any timeout
    /// that must not fire first to more than <see cref="MostTime"/>.
    /// </summary>
    public async Task PassTimeUntil(Task ended)
    {
        for (var passed = TimeSpan.Zero; !ended.IsCompleted; passed += TimeSpan.FromSeconds(1))
        {
            passed.ShouldBeLessThan(MostTime, "it does not end");
            Time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }
    }

    public static Task<T> Soon<T>(Task<T> task) => task.WaitAsync(Generous);

    public static Task Soon(Task task) => task.WaitAsync(Generous);
}
