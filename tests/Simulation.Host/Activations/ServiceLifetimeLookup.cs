using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Determines which registered services are singletons.</summary>
internal sealed class ServiceLifetimeLookup(IServiceCollection services)
{
    private readonly ConcurrentDictionary<Type, bool> _singletons = new();

    internal bool IsSingleton(Type type) => _singletons.GetOrAdd(type, static (type, services) =>
    {
        var generic = type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : null;
        var matches = services.Where(d => d.ServiceType == type || (generic is not null && d.ServiceType == generic)).ToList();
        return matches.Count > 0 && matches.TrueForAll(d => d.Lifetime == ServiceLifetime.Singleton);
    }, services);
}
