using Cavra.Actors.Registries;
using Cavra.Actors.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo.Registries;

/// <summary>Registers the in-memory caches that a server refreshes in the background.</summary>
internal static class DirectoryServiceExtensions
{
    /// <summary>Registers one singleton instance as both the given service type and a hosted service.</summary>
    public static IServiceCollection AddHostedSingleton<TService, T>(this IServiceCollection services)
        where TService : class
        where T : class, TService, IHostedService =>
        services.AddSingleton<T>().AddSingleton<TService>(s => s.GetRequiredService<T>()).AddHostedService(s => s.GetRequiredService<T>());

    /// <summary>Adds the in-memory directory for one type of registry item.</summary>
    public static IServiceCollection AddRegistryDirectory<T>(this IServiceCollection services, Func<PostgresStorage, IRegistryReader<T>> getReader) =>
        services.AddSingleton(getReader).AddHostedSingleton<IRegistryDirectory<T>, RegistryDirectory<T>>();
}
