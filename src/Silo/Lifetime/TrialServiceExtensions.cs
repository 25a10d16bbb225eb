using Cavra.Actors.Application.Operations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo.Lifetime;

internal static class TrialServiceExtensions
{
    /// <summary>Adds a background service that acts outside the installation, and so does not run on a trial copy.</summary>
    public static IServiceCollection AddOutboundService(this IServiceCollection services, Func<IServiceProvider, IHostedService> create) =>
        services.AddSingleton(provider => provider.GetService<TrialMode>() is null ? create(provider) : new IdleService());

    private sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
