using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Silo.Notifications;

// Delivery to the channels that tenants add. There can be many, so one query watches them all, and a channel has a delivery loop only while
// it has due notifications.
internal sealed partial class NotificationSender
{
    private async Task RunChannelLoopsAsync(SenderIdentity sender, CancellationToken cancellationToken)
    {
        var loops = new Dictionary<ChannelQueue, ChannelLoop>();
        while (true)
        {
            await Task.Delay(PollInterval, time, cancellationToken);
            if (!channels.IsInUse) continue;
            try
            {
                var due = await getStore().ListDueChannelsAsync(time.GetUtcNow());
                // The directory selects the pace and timeout, and another server may have added the channel a moment ago.
                if (due.Any(queue => FindChannel(queue) is null)) await channels.RefreshAsync(cancellationToken);
                foreach (var (queue, loop) in loops.Where(l => l.Value.Delivery.IsCompleted).ToList())
                {
                    if (loop.Delivery.Exception is { } error) LogChannelLoopFailed(error, queue.Name);
                    if (loop.Delivery.IsFaulted || FindChannel(queue)?.Version != loop.Version) loops.Remove(queue);
                }

                foreach (var queue in due.Where(queue => loops.GetValueOrDefault(queue)?.Delivery.IsCompleted != false))
                    loops[queue] = StartChannelLoop(queue, loops.GetValueOrDefault(queue)?.Pace, sender, cancellationToken);
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(StoreRetryDelay, time, cancellationToken);
            }
        }
    }

    private NotificationChannel? FindChannel(ChannelQueue queue) => channels.GetItems(queue.Tenant).GetValueOrDefault(queue.Name);

    private ChannelLoop StartChannelLoop(ChannelQueue queue, DeliveryRateLimiter? pace, SenderIdentity sender, CancellationToken cancellationToken)
    {
        var channel = FindChannel(queue);
        var kind = channel is null ? null : NotificationProviderRegistry.FindProvider(channel.Type, channel.PostsReplies);
        pace ??= new DeliveryRateLimiter(kind?.MinSendInterval ?? TimeSpan.Zero, time);
        var target = new DeliveryTarget(
            NotificationChannel.QueuePrefix + queue.Name, queue.Tenant, () => FindChannel(queue)?.Filter ?? NotificationFilter.None,
            kind?.TracksIncidents == true, NotificationClient.GetAttemptTimeout(isEmail: kind is EmailNotificationProvider, settings.Timeout),
            token => channelSettings.LoadAsync(queue.Tenant, queue.Name, token));
        return new(channel?.Version, pace, RunDeliveryLoopAsync(target, pace, sender, cancellationToken));
    }

    /// <param name="Version">The version of the channel, or null if it was removed.</param>
    /// <param name="Pace">Outlives the loop, so that a rate limit also holds between loops.</param>
    private sealed record ChannelLoop(long? Version, DeliveryRateLimiter Pace, Task Delivery);
}
