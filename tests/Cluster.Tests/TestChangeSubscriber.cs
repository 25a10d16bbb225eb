using System.Collections.Concurrent;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Subscribes to a tenant's change stream. Unlike an API server, it never reads the database, so it does not recover lost messages.
/// </summary>
internal sealed class TestChangeSubscriber
{
    private readonly ConcurrentQueue<string> _received = new();

    private TestChangeSubscriber(IServiceProvider server, string tenant)
    {
        Tenant = new(tenant);
        Subscription = server.GetRequiredService<IEventSubscriber>().SubscribeToChanges(Tenant, changes =>
        {
            foreach (var change in changes) _received.Enqueue(change.Id!);
        });
    }

    public TenantId Tenant { get; }

    public IEventSubscription Subscription { get; }

    public IEnumerable<string> ReceivedIds => _received.Distinct();

    public static async Task<TestChangeSubscriber> SubscribeAsync(IServiceProvider server, string tenant)
    {
        var reader = new TestChangeSubscriber(server, tenant);
        await reader.Subscription.Established.WaitAsync(ClusterTestHarness.WaitTimeout);
        return reader;
    }

    /// <summary>Publishes a change from a server, as the server's storage does after a commit.</summary>
    public static void PublishChange(IServiceProvider server, TenantId tenant, string id) =>
        server.GetRequiredService<SiloStorage>().Changes.AddChange(tenant, new(ChangeTypes.Session, id, DateTimeOffset.UtcNow));

    public Task WaitForChangesAsync(params string[] ids) => ClusterTestHarness.Poller.UntilAsync(() => !ids.Except(_received).Any());
}
