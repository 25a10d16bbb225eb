using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Simulation.Silos;

public static class VirtualSiloServiceExtensions
{
    /// <summary>
    /// Registers <see cref="VirtualSilo"/>, also as <see cref="IGrainFactory"/> and <see cref="IClusterClient"/>, and starts and stops it
    /// with the application. The silo uses <see cref="TimeProvider"/>, <see cref="ITurnExecutor"/> and <see cref="IReminderStore"/> from
    /// the container if they are registered.
    /// </summary>
    public static IServiceCollection AddVirtualSilo(this IServiceCollection services, Action<VirtualSiloOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new VirtualSiloOptions();
        configure(options);
        options.Validate();
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(options);
        services.AddSingleton(new ServiceLifetimeLookup(services));
        services.AddSingleton<VirtualSilo>();
        services.AddSingleton<IClusterClient>(static s => s.GetRequiredService<VirtualSilo>());
        services.AddSingleton<IGrainFactory>(static s => s.GetRequiredService<VirtualSilo>());
        services.AddHostedService<VirtualSiloHostedService>();
        return services;
    }
}

internal sealed class VirtualSiloHostedService(VirtualSilo silo) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => silo.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => silo.StopAsync(cancellationToken);
}
