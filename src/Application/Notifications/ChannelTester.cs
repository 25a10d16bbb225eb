using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Helps an admin to find out whether a channel will deliver anything.</summary>
public sealed class ChannelTester(INotificationLog log, IGrainFactory grains, TimeProvider time)
{
    /// <summary>A misspelled filter would silence the channel. It is not an error, because the runbook may be added later.</summary>
    public async Task<ImmutableArray<string>> FindUnmatchedFiltersAsync(TenantId tenant, NotificationFilter filter)
    {
        if (filter.Runbooks.IsEmpty && filter.Owners.IsEmpty) return [];
        var runbooks = await grains.GetGrain<IRunbookCatalog>(tenant.Value).ListRunbooksAsync();
        return
        [
            .. filter.Runbooks.Where(id => !runbooks.Any(r => NotificationFilter.IsSameRunbook(id, r.RunbookId)))
                .Select(id => $"There is no runbook {id} yet."),
            .. filter.Owners.Where(owner => !runbooks.Any(r => owner.Equals(r.Owner, StringComparison.OrdinalIgnoreCase)))
                .Select(owner => $"No runbook has the owner {owner} yet."),
        ];
    }

    /// <summary>Queues a test notification.</summary>
    /// <param name="idempotencyKey">A key with which a repeated request queues nothing new, or null.</param>
    public async Task<EditResult<NotificationView>> QueueTestAsync(
        ChangeAuthor author, ConnectorDescription channel, string? idempotencyKey, CancellationToken cancellationToken)
    {
        if (channel.UntestableReason is { } reason) return EditResult<NotificationView>.FromRefusal(ApiError.ConnectorNotTestable, reason);
        var now = time.GetUtcNow();
        var key = $"{NotificationEventTypes.Test}:{author.Actor.Tenant.Value}:{idempotencyKey ?? RandomNumberGenerator.GetHexString(32)}";
        var audit = author.CreateAuditEntry(now, NotificationEventTypes.Test, $"connector:{channel.Name}", null);
        return new(await log.QueueTestNotificationAsync(channel.Subscription.Queue, key, BuildTestPayload(author, now), audit, cancellationToken));
    }

    private static string BuildTestPayload(ChangeAuthor author, DateTimeOffset now) => new JsonObject
    {
        ["event"] = NotificationEventTypes.Test,
        ["tenant_id"] = author.Actor.Tenant.Value,
        ["title"] = $"Test notification from Cavra, sent by {author.Actor.Subject}. No action is needed.",
        ["requested_by"] = author.Actor.Subject,
        ["at"] = WireTimeFormatter.FormatTimestamp(now),
        ["link"] = "/notifications",
    }.ToJsonString();
}
