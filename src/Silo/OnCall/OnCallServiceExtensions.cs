using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.OnCall;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.OnCall;

internal static class OnCallServiceExtensions
{
    /// <summary>Adds the on-call schedule service and its PagerDuty client.</summary>
    public static IServiceCollection AddOnCall(this IServiceCollection services, SiloSettings settings)
    {
        PagerDutyScheduleClient.AddHttpClient(services, new EgressGuard(settings.Notifications.AllowedPrivateTargets));
        return services.AddHostedSingleton<IOnCallDirectory, OnCallScheduleService>();
    }
}
