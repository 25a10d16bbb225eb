using Cavra.Actors.Hooks;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Hooks;

/// <summary>Registers the services for webhooks.</summary>
internal static class HookServiceExtensions
{
    /// <summary>Registers the webhook services that this server's role needs, on both silos and cluster clients.</summary>
    public static IServiceCollection AddHooks(this IServiceCollection services, SiloSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (settings.Cluster.Role != ClusterRole.Client) services.AddHostedService<QueuedAlertService>();
        // A server with only the silo role receives no webhook deliveries.
        if (settings.Cluster.Role == ClusterRole.Silo) return services;
        return services.AddHostedSingleton<IHookDirectory, HookDirectory>();
    }
}
