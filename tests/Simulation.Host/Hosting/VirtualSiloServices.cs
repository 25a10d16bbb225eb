using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Simulation.Silos;

public static class VirtualSiloServices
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
        services.AddSingleton(new ServiceLifetimes(services));
        services.AddSingleton<VirtualSilo>();
        services.AddSingleton<IClusterClient>(static s => s.GetRequiredService<VirtualSilo>());
        services.AddSingleton<IGrainFactory>(static s => s.GetRequiredService<VirtualSilo>());
        services.AddHostedService<HostedSilo>();
        return services;
    }
}

internal sealed class HostedSilo(VirtualSilo host) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => host.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => host.StopAsync(cancellationToken);
}
