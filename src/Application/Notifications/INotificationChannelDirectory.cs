using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Application.Notifications;

/// <summary>The channels that tenants have added, together with those from the server's configuration file.</summary>
public interface INotificationChannelDirectory : IRegistryDirectory<NotificationChannel>
{
    /// <summary>Describes the channels that can receive the tenant's notifications, sorted by name.</summary>
    IReadOnlyList<ConnectorDescription> DescribeAll(TenantId tenant);

    ConnectorDescription Describe(NotificationChannel channel);

    /// <summary>Validates a channel's settings, and returns the channel with the type and host that they specify.</summary>
    /// <param name="settings">The secrets and other provider settings by name.</param>
    Task<EditResult<NotificationChannel>> ValidateAsync(NotificationChannel channel, IReadOnlyDictionary<string, string> settings);
}
