using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Silo.Notifications;

internal static class ConnectorDescriber
{
    /// <summary>Describes all configured connectors, sorted by name.</summary>
    public static IReadOnlyList<ConnectorDescription> DescribeAll(NotificationSettings settings) =>
    [
        .. settings.Providers.OrderBy(p => p.Name, StringComparer.Ordinal)
            .Select(p => new ConnectorDescription(p.Name, p.Type, p.Mail?.Host ?? p.Url.Host, p.Enabled, p.Events, GetUntestableReason(p))),
    ];

    private static string? GetUntestableReason(NotificationProviderSettings provider) => provider switch
    {
        { Enabled: false } => $"The connector {provider.Name} is disabled in the server configuration.",
        { Events.IsEmpty: true } => $"The connector {provider.Name} does not send run events. To test it, add events to its `events` list in the server configuration.",
        { PostsReplies: true } => $"The connector {provider.Name} only updates existing tickets. To test it, start a run for an existing ticket.",
        _ => null,
    };
}
