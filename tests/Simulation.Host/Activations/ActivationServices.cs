using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// The service provider of an activation. A scope is created only when a non-singleton service is requested, because most grains never need
/// one.
/// </summary>
internal sealed class ActivationServices(Activation activation) : IKeyedServiceProvider, IDisposable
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
            return activation.Host.Runtime;
        return ProviderFor(serviceType).GetService(serviceType);
    }

    public object? GetKeyedService(Type serviceType, object? serviceKey) => Keyed(serviceType).GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        Keyed(serviceType).GetRequiredKeyedService(serviceType, serviceKey);

    public void Dispose() => _scope?.Dispose();

    private IKeyedServiceProvider Keyed(Type serviceType) => (IKeyedServiceProvider)ProviderFor(serviceType);

    private IServiceProvider ProviderFor(Type serviceType) => activation.Host.Lifetimes.IsSingleton(serviceType)
        ? activation.Host.ServiceProvider
        : (_scope ??= activation.Host.ServiceProvider.CreateScope()).ServiceProvider;
}
