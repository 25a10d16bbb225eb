using System.Diagnostics;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Streams;
using Cavra.Actors.Streams;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Tests event streams and grain storage in a healthy cluster.</summary>
public sealed class StreamTests(SharedClusterFixture fixture) : IClassFixture<SharedClusterFixture>
{
    // ADO.NET grain storage would parse these keys as hexadecimal and store each pair under the same number.
    private static readonly string[] HexadecimalTenants = ["0cafe", "cafe", "042", "42"];
    private readonly ClusterTestHarness _cluster = fixture.Cluster;

    private IServiceProvider Client => _cluster.Servers.ClientServices;

    [Fact]
    public async Task ChangeStream_PublishedFromAnyServer_ReachesAllSubscribers()
    {
        var silos = _cluster.Servers.Silos;
        TestChangeSubscriber[] readers = [await TestChangeSubscriber.SubscribeAsync(Client, "fan-out"), await TestChangeSubscriber.SubscribeAsync(silos[0], "fan-out")];

        TestChangeSubscriber.PublishChange(silos[0], readers[0].Tenant, "first silo");
        TestChangeSubscriber.PublishChange(silos[1], readers[0].Tenant, "second silo");
        TestChangeSubscriber.PublishChange(Client, readers[0].Tenant, "client");

        foreach (var reader in readers) await reader.WaitForChangesAsync("first silo", "second silo", "client");
    }

    [Fact]
    public async Task ChangeStream_TenantsWithSameHexValue_HaveSeparateSubscriptions()
    {
        List<TestChangeSubscriber> readers = [];
        foreach (var tenant in HexadecimalTenants) readers.Add(await TestChangeSubscriber.SubscribeAsync(Client, tenant));

        foreach (var reader in readers) TestChangeSubscriber.PublishChange(_cluster.Servers.Silos[0], reader.Tenant, reader.Tenant.Value);

        foreach (var reader in readers) await reader.WaitForChangesAsync(reader.Tenant.Value);
        // Ignore late changes from the audit schedule test, which uses the same tenants.
        foreach (var reader in readers) reader.ReceivedIds.Intersect(HexadecimalTenants).ShouldBe([reader.Tenant.Value]);
        HexadecimalTenants.Select(tenant => $"events/changes/{tenant}").ShouldBeSubsetOf(await ReadStoredKeysAsync());
    }

    [Fact]
    public async Task AuditSchedule_TenantsWithSameHexValue_AreStoredSeparately()
    {
        foreach (var tenant in HexadecimalTenants) await RunAuditWorkerAsync(tenant, enabled: true);
        await RunAuditWorkerAsync("42", enabled: false);

        foreach (var tenant in HexadecimalTenants)
        {
            var schedule = _cluster.Servers.Client.GetGrain<IAuditSchedule>(AuditSchedule.GetKey(new(tenant)));
            await _cluster.DeactivateGrainAsync(schedule);
            var stored = await schedule.GetAsync();
            if (tenant == "42") stored.ShouldBeNull();
            else (stored!.Cadence, stored.MaxRetries, stored.Policy).ShouldBe((tenant, 7, new RetryPolicy(9, 1, 1.5)));
        }

        (await ReadStoredKeysAsync()).Where(key => key.StartsWith("tenant:", StringComparison.Ordinal))
            .ShouldBe(["tenant:0cafe", "tenant:cafe", "tenant:042"], ignoreOrder: true);
    }

    [Fact]
    public async Task Resubscribe_SubscriptionRemovedByOrleans_ReceivesChangesAgain()
    {
        var reader = await TestChangeSubscriber.SubscribeAsync(Client, "removed");
        var stream = _cluster.Servers.Client.GetStreamProvider(StreamNames.Provider).GetStream<ChangeBatch>(StreamNames.GetChangesId(reader.Tenant));
        await (await stream.GetAllSubscriptionHandles()).ShouldHaveSingleItem().UnsubscribeAsync();

        reader.Subscription.Resubscribe();
        await ClusterTestHarness.Poller.UntilAsync(async () => (await stream.GetAllSubscriptionHandles()).Count == 1);
        TestChangeSubscriber.PublishChange(_cluster.Servers.Silos[0], reader.Tenant, "after");

        await reader.WaitForChangesAsync("after");
    }

    [Fact]
    public async Task SubscriptionCleanup_DeletesOnlyOldInboxes()
    {
        var subscriber = Client.GetRequiredService<IEventSubscriber>();
        await Task.WhenAll(subscriber.SubscribeToInbox("old", _ => { }).Established, subscriber.SubscribeToInbox("recent", _ => { }).Established)
            .WaitAsync(ClusterTestHarness.WaitTimeout);
        await TestChangeSubscriber.SubscribeAsync(Client, "old");
        await _cluster.Database.ExecuteAsync(
            "UPDATE orleans.orleansstorage SET modifiedon = now() - interval '15 days' WHERE grainidextension LIKE '%/old'");
        var before = await ReadStoredKeysAsync();

        await ActivatorUtilities.CreateInstance<SubscriptionCleanupService>(_cluster.Servers.Silos[0]).StartAsync(CancellationToken.None);

        before.Except(await ReadStoredKeysAsync()).ShouldBe(["events/runs/old"]);
    }

    [Fact]
    public async Task SessionStream_FollowedSessions_DeliversEventsWithoutStorageQueries()
    {
        await _cluster.AddWorkerAsync("worker-a");
        var statements = 0;
        using var listener = ListenToSql(text => Interlocked.Add(ref statements, text.Contains("orleansstorage") ? 1 : 0));
        var changes = await TestChangeSubscriber.SubscribeAsync(Client, Demo.Value);
        await OpenStreamsAsync(changes);
        Interlocked.Exchange(ref statements, 0).ShouldBeGreaterThan(0, "subscribing is stored, so the listener must have seen it");

        for (var run = 1; run <= 10; run++)
        {
            await _cluster.FollowSessionAsync(run);
            await _cluster.StartSessionAsync(run, Steps(2));
            await _cluster.WaitForStateAsync(run, SessionState.Completed);
            await _cluster.WaitForStreamedEventsAsync(run, afterEventId: 0);
            await changes.WaitForChangesAsync($"{run}");
        }

        statements.ShouldBe(0);
    }

    /// <summary>Publishes once from each silo to each stream that a run uses. A silo stores its registration with a stream's first message.</summary>
    private async Task OpenStreamsAsync(TestChangeSubscriber changes)
    {
        var workers = await TestChangeSubscriber.SubscribeAsync(Client, "system");
        foreach (var (index, silo) in _cluster.Servers.Silos.Index())
        {
            foreach (var reader in (TestChangeSubscriber[])[changes, workers])
            {
                TestChangeSubscriber.PublishChange(silo, reader.Tenant, $"silo {index}");
                await reader.WaitForChangesAsync($"silo {index}");
            }

            var marker = new SessionId(1000 + index);
            await silo.GetRequiredService<IEventPublisher>().PublishSessionUpdateAsync(ClusterTestHarness.Inbox, new(marker, new(1, [])));
            await ClusterTestHarness.Poller.UntilAsync(() => _cluster.Updates.Any(update => update.Session == marker));
        }
    }

    private ActivityListener ListenToSql(Action<string> onStatement)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity =>
            {
                var tags = activity.TagObjects.Select(tag => tag.Value as string).ToList();
                if (tags.Contains(_cluster.Database.Name)) onStatement(string.Join(' ', tags));
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private Task<IReadOnlyList<string>> ReadStoredKeysAsync() => _cluster.Database.ReadFirstColumnAsync("SELECT grainidextension FROM orleans.orleansstorage");

    private async Task RunAuditWorkerAsync(string tenant, bool enabled)
    {
        var request = new AssuranceRequest(Operator with { Tenant = new(tenant) }, "console", null);
        var command = new RunAuditWorker(request, DryRun: true, 7, new(9, 1, 1.5), 60, enabled, tenant, new([], 0, TimeSpan.FromSeconds(1)));
        (await _cluster.Servers.Client.GetGrain<IAuditWorker>(tenant).RunOnceAsync(command)).Refusal.ShouldBeNull();
    }
}
