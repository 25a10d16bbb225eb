using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Demo;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Slack;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Notifications;

internal static class NotificationServiceExtensions
{
    /// <summary>Adds the tenants' channels. Call this before adding the grains, so that their first events are routed to the channels.</summary>
    public static IServiceCollection AddNotificationChannels(this IServiceCollection services) => services
        .AddHostedSingleton<INotificationChannelDirectory, NotificationChannelDirectory>()
        .AddSingleton(s => new ChannelSettingsLoader(
            s.GetRequiredService<IRegistryStore<NotificationChannel>>, s.GetRequiredService<ChannelSecretStore>))
        .AddSingleton<ChannelSecretStore>()
        .AddSingleton<RunAudience>()
        .AddSingleton<SlackLinkService>()
        .AddSingleton<NotificationChannelEditor>();

    /// <summary>Adds the services that render notifications.</summary>
    public static IServiceCollection AddNotifications(this IServiceCollection services, NotificationSettings settings)
    {
        services.TryAddSingleton(RedactionRules.BuiltIn);
        return services.AddSingleton(new PublicUrlProvider(settings.PublicUrl)).AddSingleton<NoticeRedactor>();
    }

    /// <summary>Adds the background service that delivers notifications from the outbox.</summary>
    public static IServiceCollection AddNotificationSender(this IServiceCollection services, NotificationSettings settings) => services
        .AddNotificationClient(nameof(NotificationSender), settings, settings.Timeout)
        .AddSingleton<PrivateEditReader>()
        .AddSingleton<PrivateEditRedactor>()
        .AddSlackApps()
        .AddOutboundService(s => new NotificationSender(
            settings,
            s.GetRequiredService<INotificationStore>,
            s.GetRequiredService<NotificationChannelDirectory>(),
            s.GetRequiredService<ChannelSettingsLoader>(),
            s.GetRequiredService<IGrainFactory>(),
            s.GetRequiredService<IApprovalStore>,
            s.GetRequiredService<IApprovalReader>,
            new RunWaitChecker(s.GetRequiredService<ISessionReader>, s.GetRequiredService<IGrainFactory>()),
            s.GetRequiredService<PublicUrlProvider>(),
            s.GetRequiredService<NoticeRedactor>(),
            s.GetRequiredService<IPersonNames>(),
            s.GetRequiredService<RunAudience>,
            s.GetRequiredService<SlackPublisher>,
            s.GetRequiredService<PrivateEditRedactor>,
            s.GetRequiredService<TimeProvider>(),
            s.GetRequiredKeyedService<NotificationClient>(nameof(NotificationSender)),
            s.GetRequiredService<ILogger<NotificationSender>>()));

    /// <summary>Adds a keyed <see cref="NotificationClient"/> that uses the configured egress rules and the wall clock.</summary>
    public static IServiceCollection AddNotificationClient(
        this IServiceCollection services, string name, NotificationSettings settings, TimeSpan timeout) =>
        services.AddNotificationClient(
            name,
            s => new EgressGuard(settings.AllowedPrivateTargets) { FindOwnReceiver = s.GetService<SampleReceiver>() is { } demo ? demo.Find : null },
            timeout,
            s => s.GetRequiredService<WallClock>().Time);
}
