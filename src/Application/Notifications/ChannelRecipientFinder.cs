using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Predicts which channels would report the events of a run.</summary>
public sealed class ChannelRecipientFinder
{
    private readonly IReadOnlyList<ConnectorDescription> _channels;
    private readonly IReadOnlyList<(NotificationSubject Subject, RunbookSummary? Runbook)> _parts;

    private ChannelRecipientFinder(IReadOnlyList<ConnectorDescription> channels, IReadOnlyList<(NotificationSubject, RunbookSummary?)> parts)
    {
        _channels = channels;
        _parts = parts;
    }

    /// <summary>Looks up the run's runbook, and the runbooks whose steps it includes.</summary>
    public static async Task<ChannelRecipientFinder> CreateAsync(
        IGrainFactory grains, TenantId tenant, IReadOnlyList<ConnectorDescription> channels, NotificationSubject subject)
    {
        var parts = subject.SplitByRunbook().Select(async part => (part, await grains.FindRunbookSummaryAsync(tenant, part.RunbookId!)));
        return new(channels, await Task.WhenAll(parts));
    }

    public static ChannelRecipientFinder ForRunbook(
        IReadOnlyList<ConnectorDescription> channels, NotificationSubject subject, RunbookSummary runbook) => new(channels, [(subject, runbook)]);

    /// <summary>Leaves out channels that reply to the run's ticket, which may not exist in the ticket system.</summary>
    public ImmutableArray<string> Find(string eventType) =>
    [
        .. _channels.Where(channel => channel is { Enabled: true, PostsReplies: false })
            .Where(channel => _parts.Any(part => channel.Subscription.WouldReceive(eventType, part.Subject, part.Runbook)))
            .Select(channel => channel.Name),
    ];
}
