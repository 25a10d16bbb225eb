using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Sending;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Notifications.Tests;

/// <summary>Creates notification clients through the same service registration that the server uses.</summary>
internal static class TestNotificationClientFactory
{
    public static NotificationClient Create(EgressGuard guard, TimeSpan timeout, TimeProvider time) => new ServiceCollection()
        .AddNotificationClient("test", guard, timeout, _ => time)
        .BuildServiceProvider()
        .GetRequiredKeyedService<NotificationClient>("test");
}
