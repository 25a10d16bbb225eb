using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Notifications;
using Cavra.Actors.Registries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Registries;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Stores notification channels. The same statement deletes the encrypted settings that a change supersedes, and marks the undelivered
/// notifications of a removed channel as failed. Reminders that are not due yet are left to the sender, which drops the outdated ones.
/// </summary>
internal sealed class NotificationChannelStore(DatabaseExecutor database)
    : RegistryStore<NotificationChannel>(database, "notification_registries", "notification_channels", "channel")
{
    private const string CleanUpCtes = $"""
        , superseded AS (
            DELETE FROM sealed_values v USING notification_channels c
            WHERE c.tenant_id = $1 AND c.name = ANY ($3::text[] || $4::text[]) AND EXISTS (SELECT FROM won)
                AND v.tenant_id = $1 AND v.kind = '{SealedValueKinds.NotificationChannel}' AND v.name = c.channel ->> 'secret_id'
        ), undelivered AS (
            UPDATE outbox SET dead_at = $7, last_error = '{NotificationChannel.RemovedError}'
            WHERE tenant_id = $1 AND connector = ANY ($6) AND delivered_at IS NULL AND dead_at IS NULL AND created_at <= $7
                AND EXISTS (SELECT FROM won)
        )
        """;

    public override Task<bool> SaveAsync(RegistryChange<NotificationChannel> change) => SaveWithExtraCtesAsync(
        change, CleanUpCtes, change.Removed.Select(c => NotificationChannel.QueuePrefix + c.Name).ToArray(), change.Audit[0].At.UtcDateTime);
}
