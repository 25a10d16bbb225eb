using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// The service provider of an activation. A scope is created only when a non-singleton service is requested, because most grains never need
/// one.
/// </summary>
internal sealed class ActivationServiceProvider(Activation activation) : IKeyedServiceProvider, IDisposable
{
    private IServiceScope? _scope;

    public object? GetService(Type serviceType)
    {
        if (serviceType == typeof(IGrainContext))
            return activation;
        if (serviceType == typeof(IServiceProvider))
            return this;
        if (
            serviceType == typeof(IGrainRuntime)
            || serviceType == typeof(Orleans.Timers.ITimerRegistry)
            || serviceType == typeof(Orleans.Timers.IReminderRegistry)
        )
            return activation.Silo.Runtime;
        return GetProviderForService(serviceType).GetService(serviceType);
    }

    public object? GetKeyedService(Type serviceType, object? serviceKey) => GetKeyedProvider(serviceType).GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        GetKeyedProvider(serviceType).GetRequiredKeyedService(serviceType, serviceKey);

    public void Dispose() => _scope?.Dispose();

    private IKeyedServiceProvider GetKeyedProvider(Type serviceType) => (IKeyedServiceProvider)GetProviderForService(serviceType);

    private IServiceProvider GetProviderForService(Type serviceType) => activation.Silo.Lifetimes.IsSingleton(serviceType)
        ? activation.Silo.ServiceProvider
        : (_scope ??= activation.Silo.ServiceProvider.CreateScope()).ServiceProvider;
}
