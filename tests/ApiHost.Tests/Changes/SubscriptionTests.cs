using System.Threading.Channels;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Streams;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>Tests how an API server selects and replaces its subscriptions.</summary>
[Collection(ApiCollection.Name)]
public sealed class SubscriptionTests(ApiFixture fixture)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    private IEventSubscriber Subscriber => fixture.Host.Api.Services.GetRequiredService<IEventSubscriber>();

    [Fact]
    public async Task FormatLevelRises_ChangesSwitchFromTheObserverToTheStream()
    {
        var (tenant, format) = (fixture.NewTenant(), new SettableFormat { Level = FormatLevel.Sixth });
        var cluster = fixture.Host.Api.Services.GetRequiredService<IClusterClient>();
        var received = Channel.CreateUnbounded<ImmutableArray<Change>>();
        var subscriptions = new ChangeSubscriptionManager(
            Subscriber, cluster, format, (_, changes) => received.Writer.TryWrite(changes), NullLogger.Instance);

        await subscriptions.SubscribeAsync(new TenantId(tenant.Name)).WaitAsync(Timeout);
        await cluster.GetGrain<IChangeFeed>(tenant.Name).PublishChangesAsync([new("host", "from-an-old-server", Start)]);
        (await received.Reader.ReadAsync().AsTask().WaitAsync(Timeout)).ShouldHaveSingleItem().Id.ShouldBe("from-an-old-server");

        format.Level = FormatLevel.Seventh;
        await subscriptions.SubscribeAsync(new TenantId(tenant.Name)).WaitAsync(Timeout);
        await tenant.HarmlessRunbook();
        (await received.Reader.ReadAsync().AsTask().WaitAsync(Timeout)).ShouldContain(change => change.Id == "rb-harmless");
        await subscriptions.UnsubscribeAllAsync();
    }

    [Fact]
    public async Task Inbox_IsReplacedOnlyWhenSuspectOrOld()
    {
        var time = new ManualTimeProvider();
        var inbox = new SessionInbox(Subscriber, _ => { }, time);
        var first = await OpenAsync();
        (await OpenAsync()).ShouldBe(first);

        inbox.MarkForReplacement();
        var second = await OpenAsync();
        time.Advance(EventStreamRules.MaxInboxAge);

        new[] { first, second, await OpenAsync() }.ShouldBeUnique();
        await inbox.CloseAsync();

        Task<string> OpenAsync() => inbox.GetOrOpenInboxAsync().WaitAsync(Timeout);
    }

    [Fact]
    public void RepeatedMisses_ReplaceASubscription_AtMostOnceAMinute()
    {
        var misses = new MissedMessageTracker();
        int[] seconds = [0, 5, 10, 15, 60, 65];

        seconds.Where(second => misses.RecordMiss(Start.AddSeconds(second))).ToList().ShouldBe([5, 65]);
    }

    [Theory]
    [InlineData("never-delivered", 1, true)]
    [InlineData("delivered", 1, false)]
    [InlineData("before-the-reader-came", -1, false)]
    [InlineData("still-in-flight", 4, false)]
    public void StoredChange_CountsAsMissed_OnlyIfItShouldHaveArrived(string id, int second, bool isMissed)
    {
        var readers = new TenantChangeBroadcaster(Start);
        readers.BroadcastChanges([new(ChangeTypes.Session, "delivered", Start)]);

        readers.HasMissedChanges([new(ChangeTypes.Session, id, Start.AddSeconds(second))], Start.AddSeconds(5)).ShouldBe(isMissed);
    }
}
