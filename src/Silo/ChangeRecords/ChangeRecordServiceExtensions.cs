using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.ChangeRecords;

/// <summary>Registers the services that look up change records.</summary>
internal static class ChangeRecordServiceExtensions
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds the change record reader and its notification client.</summary>
    public static IServiceCollection AddChangeRecords(this IServiceCollection services, SiloSettings settings) => services
        .AddNotificationClient(nameof(ChangeRecordReader), settings.Notifications, LookupTimeout)
        .AddSingleton<IChangeRecordReader, ChangeRecordReader>();
}
