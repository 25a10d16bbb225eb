using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Notifications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cavra.Actors.Silo.Slack;

internal static class SlackServiceExtensions
{
    public static IServiceCollection AddSlackApps(this IServiceCollection services)
    {
        services.TryAddSingleton<VoteAuthorizer>();
        services.TryAddSingleton<UndoHistoryReader>();
        return services
            .AddSingleton(s => s.GetRequiredKeyedService<NotificationClient>(nameof(NotificationSender)).Slack)
            .AddSingleton<SlackButtonChecker>()
            .AddSingleton<SlackRequestReader>()
            .AddSingleton<SlackApproverFinder>()
            .AddSingleton<SlackMessageBuilder>()
            .AddSingleton<SlackPublisher>()
            .AddSingleton<SlackVoter>()
            .AddSingleton<SlackEnvelopeHandler>()
            .AddSingleton<ISlackAppRunner, SlackAppRunner>()
            .AddOutboundService(s => ActivatorUtilities.CreateInstance<SlackKeepAliveService>(s));
    }
}
