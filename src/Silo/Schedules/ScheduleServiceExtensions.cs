using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Schedules;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage.Schedules;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Schedules;

internal static class ScheduleServiceExtensions
{
    /// <summary>Adds the schedule services for a silo or an Orleans client.</summary>
    public static IServiceCollection AddSchedules(this IServiceCollection services, SiloSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        // Clients leave the reminder repair to the silos.
        if (settings.Cluster.Role != ClusterRole.Client) services.AddHostedService<ScheduleReminderRepairService>();
        return services
            .AddSingleton<OverdueScheduleMonitor>()
            .AddOutboundService(s => s.GetRequiredService<OverdueScheduleMonitor>())
            .AddSingleton<IScheduleOwnerValidator, ScheduleOwnerValidator>()
            .AddTransient<IScheduleStore>(s => s.GetRequiredService<ScheduleStore>())
            .AddTransient<IScheduleReader>(s => s.GetRequiredService<ScheduleStore>());
    }
}
