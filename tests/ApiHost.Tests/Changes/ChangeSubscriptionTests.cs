using System.Threading.Channels;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Streams;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>Tests how an API server opens and replaces its subscriptions.</summary>
[Collection(ApiCollection.Name)]
public sealed class ChangeSubscriptionTests(ApiFixture fixture)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly DateTimeOffset StartTime = DateTimeOffset.UnixEpoch;

    private IEventSubscriber Subscriber => fixture.Host.Api.Services.GetRequiredService<IEventSubscriber>();

    [Fact]
    public async Task Subscribe_RunbookSaved_DeliversTheChange()
    {
        var tenant = fixture.CreateTenant();
        var received = Channel.CreateUnbounded<ImmutableArray<Change>>();
        var subscriptions = new ChangeSubscriptionManager(Subscriber, (_, changes) => received.Writer.TryWrite(changes));

        await subscriptions.SubscribeAsync(new TenantId(tenant.Name)).WaitAsync(WaitTimeout);
        await tenant.SaveHarmlessRunbookAsync();
        (await received.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout)).ShouldContain(change => change.Id == "rb-harmless");
        await subscriptions.UnsubscribeAllAsync();
    }

    [Fact]
    public async Task GetOrOpenInbox_ExistingInbox_IsReplacedOnlyIfMarkedOrOld()
    {
        var time = new ManualTimeProvider();
        var inbox = new SessionInbox(Subscriber, _ => { }, time);
        var first = await OpenInboxAsync();
        (await OpenInboxAsync()).ShouldBe(first);

        inbox.MarkForReplacement();
        var second = await OpenInboxAsync();
        time.Advance(EventStreamRules.MaxInboxAge);

        new[] { first, second, await OpenInboxAsync() }.ShouldBeUnique();
        await inbox.CloseAsync();

        Task<string> OpenInboxAsync() => inbox.GetOrOpenInboxAsync().WaitAsync(WaitTimeout);
    }

    [Fact]
    public void RecordMiss_RepeatedMisses_RequestsReplacementAtMostOnceAMinute()
    {
        var misses = new MissedMessageTracker();
        int[] seconds = [0, 5, 10, 15, 60, 65];

        seconds.Where(second => misses.RecordMiss(StartTime.AddSeconds(second))).ToList().ShouldBe([5, 65]);
    }

    [Theory]
    [InlineData("never-delivered", 1, true)]
    [InlineData("delivered", 1, false)]
    [InlineData("before-the-reader-came", -1, false)]
    [InlineData("still-in-flight", 4, false)]
    public void HasMissedChanges_StoredChange_IsTrueOnlyIfDeliveryIsOverdue(string id, int second, bool isMissed)
    {
        var broadcaster = new TenantChangeBroadcaster(StartTime);
        broadcaster.BroadcastChanges([new(ChangeTypes.Session, "delivered", StartTime)]);

        broadcaster.HasMissedChanges([new(ChangeTypes.Session, id, StartTime.AddSeconds(second))], StartTime.AddSeconds(5)).ShouldBe(isMissed);
    }
}
