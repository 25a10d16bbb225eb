using System.Diagnostics;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Streams;
using Cavra.Actors.Streams;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>Tests event streams and grain storage in a healthy cluster.</summary>
public sealed class StreamTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    // ADO.NET grain storage would parse these keys as hexadecimal and store each pair under the same number.
    private static readonly string[] HexadecimalTenants = ["0cafe", "cafe", "042", "42"];
    private readonly WholeCluster _cluster = shared.Cluster;

    private IServiceProvider Client => _cluster.Servers.ClientServices;

    [Fact]
    public async Task Changes_FromEachSiloAndFromAClient_ReachSubscribersOnClientAndSilo()
    {
        var silos = _cluster.Servers.Silos;
        ChangeReader[] readers = [await ChangeReader.SubscribeAsync(Client, "fan-out"), await ChangeReader.SubscribeAsync(silos[0], "fan-out")];

        ChangeReader.Publish(silos[0], readers[0].Tenant, "first silo");
        ChangeReader.Publish(silos[1], readers[0].Tenant, "second silo");
        ChangeReader.Publish(Client, readers[0].Tenant, "client");

        foreach (var reader in readers) await reader.WaitForAsync("first silo", "second silo", "client");
    }

    [Fact]
    public async Task Subscriptions_OfTenantsWithTheSameHexadecimalValue_AreSeparate()
    {
        List<ChangeReader> readers = [];
        foreach (var tenant in HexadecimalTenants) readers.Add(await ChangeReader.SubscribeAsync(Client, tenant));

        foreach (var reader in readers) ChangeReader.Publish(_cluster.Servers.Silos[0], reader.Tenant, reader.Tenant.Value);

        foreach (var reader in readers) await reader.WaitForAsync(reader.Tenant.Value);
        // Ignore late changes from the audit schedule test, which uses the same tenants.
        foreach (var reader in readers) reader.Received.Intersect(HexadecimalTenants).ShouldBe([reader.Tenant.Value]);
        HexadecimalTenants.Select(tenant => $"events/changes/{tenant}").ShouldBeSubsetOf(await ReadStoredKeysAsync());
    }

    [Fact]
    public async Task AuditSchedules_OfTenantsWithTheSameHexadecimalValue_AreSeparateAndSurviveDeactivation()
    {
        foreach (var tenant in HexadecimalTenants) await RunAuditWorkerAsync(tenant, enabled: true);
        await RunAuditWorkerAsync("42", enabled: false);

        foreach (var tenant in HexadecimalTenants)
        {
            var schedule = _cluster.Servers.Client.GetGrain<IAuditSchedule>(AuditSchedule.GetKey(new(tenant)));
            await _cluster.DeactivateAsync(schedule);
            var stored = await schedule.GetAsync();
            if (tenant == "42") stored.ShouldBeNull();
            else (stored!.Cadence, stored.MaxRetries, stored.Policy).ShouldBe((tenant, 7, new RetryPolicy(9, 1, 1.5)));
        }

        (await ReadStoredKeysAsync()).Where(key => key.StartsWith("tenant:", StringComparison.Ordinal))
            .ShouldBe(["tenant:0cafe", "tenant:cafe", "tenant:042"], ignoreOrder: true);
    }

    [Fact]
    public async Task SubscriptionRemovedByOrleans_Resubscribe_ReceivesChangesAgain()
    {
        var reader = await ChangeReader.SubscribeAsync(Client, "removed");
        var stream = _cluster.Servers.Client.GetStreamProvider(StreamNames.Provider).GetStream<ChangeBatch>(StreamNames.GetChangesId(reader.Tenant));
        await (await stream.GetAllSubscriptionHandles()).ShouldHaveSingleItem().UnsubscribeAsync();

        reader.Subscription.Resubscribe();
        await WholeCluster.Poller.UntilAsync(async () => (await stream.GetAllSubscriptionHandles()).Count == 1);
        ChangeReader.Publish(_cluster.Servers.Silos[0], reader.Tenant, "after");

        await reader.WaitForAsync("after");
    }

    [Fact]
    public async Task Cleanup_DeletesOnlyOldInboxes()
    {
        var subscriber = Client.GetRequiredService<IEventSubscriber>();
        await Task.WhenAll(subscriber.SubscribeToInbox("old", _ => { }).Established, subscriber.SubscribeToInbox("recent", _ => { }).Established)
            .WaitAsync(WholeCluster.Patience);
        await ChangeReader.SubscribeAsync(Client, "old");
        await _cluster.Database.ExecuteAsync(
            "UPDATE orleans.orleansstorage SET modifiedon = now() - interval '15 days' WHERE grainidextension LIKE '%/old'");
        var before = await ReadStoredKeysAsync();

        await ActivatorUtilities.CreateInstance<SubscriptionCleanupService>(_cluster.Servers.Silos[0]).StartAsync(CancellationToken.None);

        before.Except(await ReadStoredKeysAsync()).ShouldBe(["events/runs/old"]);
    }

    [Fact]
    public async Task FollowedRuns_DeliverEveryEvent_WithoutSqlForStreams()
    {
        await _cluster.AddWorkerAsync("worker-a");
        var statements = 0;
        using var listener = ListenToSql(text => Interlocked.Add(ref statements, text.Contains("orleansstorage") ? 1 : 0));
        var changes = await ChangeReader.SubscribeAsync(Client, Demo.Value);
        await OpenStreamsAsync(changes);
        Interlocked.Exchange(ref statements, 0).ShouldBeGreaterThan(0, "subscribing is stored, so the listener must have seen it");

        for (var run = 1; run <= 10; run++)
        {
            await _cluster.FollowAsync(run);
            await _cluster.StartRunAsync(run, Steps(2));
            await _cluster.UntilAsync(run, SessionState.Completed);
            await _cluster.WaitForStreamedEventsAsync(run, afterEventId: 0);
            await changes.WaitForAsync($"{run}");
        }

        statements.ShouldBe(0);
    }

    /// <summary>Publishes once from each silo to each stream that a run uses. A silo stores its registration with a stream's first message.</summary>
    private async Task OpenStreamsAsync(ChangeReader changes)
    {
        var workers = await ChangeReader.SubscribeAsync(Client, "system");
        foreach (var (index, silo) in _cluster.Servers.Silos.Index())
        {
            foreach (var reader in (ChangeReader[])[changes, workers])
            {
                ChangeReader.Publish(silo, reader.Tenant, $"silo {index}");
                await reader.WaitForAsync($"silo {index}");
            }

            var marker = new SessionId(1000 + index);
            await silo.GetRequiredService<IEventPublisher>().PublishSessionUpdateAsync(WholeCluster.Inbox, new(marker, new(1, [])));
            await WholeCluster.Poller.UntilAsync(() => _cluster.Updates.Any(update => update.Session == marker));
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

    private Task<IReadOnlyList<string>> ReadStoredKeysAsync() => _cluster.Database.ReadAsync("SELECT grainidextension FROM orleans.orleansstorage");

    private async Task RunAuditWorkerAsync(string tenant, bool enabled)
    {
        var request = new AssuranceRequest(Operator with { Tenant = new(tenant) }, "console", null);
        var command = new RunAuditWorker(request, DryRun: true, 7, new(9, 1, 1.5), 60, enabled, tenant, new([], 0, TimeSpan.FromSeconds(1)));
        (await _cluster.Servers.Client.GetGrain<IAuditWorker>(tenant).RunOnceAsync(command)).Refusal.ShouldBeNull();
    }
}
