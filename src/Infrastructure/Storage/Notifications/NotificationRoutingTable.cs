using System.Collections.Frozen;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// Finds the channels that receive a notification. One outbox row is written per channel, so events without subscribers cost nothing.
/// </summary>
/// <param name="configured">The channels from the configuration file, which receive the notifications of every tenant.</param>
public sealed class NotificationRoutingTable(ImmutableArray<NotificationSubscription> configured)
{
    private FrozenDictionary<TenantId, ImmutableArray<NotificationSubscription>> _byTenant =
        FrozenDictionary<TenantId, ImmutableArray<NotificationSubscription>>.Empty;

    /// <summary>Replaces the channels that tenants have added.</summary>
    public void SetTenantChannels(FrozenDictionary<TenantId, ImmutableArray<NotificationSubscription>> byTenant) =>
        Volatile.Write(ref _byTenant, byTenant);

    /// <summary>Returns the outbox names of the channels that receive a notification.</summary>
    public IEnumerable<string> GetQueues(TenantId tenant, OutboxRow row) =>
        configured.Concat(Volatile.Read(ref _byTenant).GetValueOrDefault(tenant, [])).Where(s => s.ShouldQueue(row)).Select(s => s.Queue);
}
