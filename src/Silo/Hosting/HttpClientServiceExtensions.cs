using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>Registers the server's outgoing HTTP clients with <see cref="IHttpClientFactory"/>.</summary>
public static class HttpClientServiceExtensions
{
    /// <summary>Adds the factory, with defaults that also apply to clients that libraries create from it.</summary>
    public static IServiceCollection AddHttpClientDefaults(this IServiceCollection services) => services.ConfigureHttpClientDefaults(client => client
        // The default loggers write request URLs, which can contain secrets.
        .RemoveAllLoggers()
        // Singletons keep their clients, so handlers are not rotated. Set PooledConnectionLifetime to pick up DNS changes.
        .SetHandlerLifetime(Timeout.InfiniteTimeSpan));

    /// <summary>Returns a new client that was registered under <paramref name="name"/>.</summary>
    public static HttpClient CreateHttpClient(this IServiceProvider services, string name) =>
        services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
}
