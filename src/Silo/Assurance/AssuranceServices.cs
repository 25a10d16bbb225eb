using Cavra.Actors.Assurance;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Assurance;

/// <summary>Registers the services that deliver assurance events.</summary>
internal static class AssuranceServices
{
    /// <summary>Adds the assurance settings and the notification clients that deliver assurance events.</summary>
    public static IServiceCollection AddAssurance(this IServiceCollection services, SiloSettings settings) => services
        .AddSingleton(settings.Assurance)
        .AddConnectorClient(nameof(AssuranceConnectors), settings.Notifications, IAssuranceConnectors.Bound)
        .AddSingleton<IAssuranceConnectors>(s => new AssuranceConnectors(
            settings.Notifications,
            s.GetRequiredService<PublicAddress>(),
            () => settings.Notifications.Installation(s.GetRequiredService<INotificationStore>()),
            s.GetRequiredService<TimeProvider>(),
            s.GetRequiredKeyedService<ConnectorClient>(nameof(AssuranceConnectors)),
            s.GetRequiredService<NoticeRedaction>()));
}
