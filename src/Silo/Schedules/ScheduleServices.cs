using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage.Schedules;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>What a silo needs for schedules.</summary>
internal static class ScheduleServices
{
    /// <summary>Adds it, for silos and for their clients.</summary>
    public static IServiceCollection AddSchedules(this IServiceCollection services, SiloSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        // A client of other silos leaves to them what must happen once.
        if (settings.Cluster.Role != ClusterRole.Client) services.AddHostedService<LostReminders>();
        return services
            .AddSingleton<IScheduleOwners>(s => new ScheduleOwners(settings, s.GetRequiredService<SiloStorage>()))
            .AddTransient<IScheduleStore>(s => s.GetRequiredService<ScheduleStore>())
            .AddTransient<IScheduleReader>(s => s.GetRequiredService<ScheduleStore>());
    }
}
