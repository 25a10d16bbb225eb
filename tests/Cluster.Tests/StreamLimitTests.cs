using Cavra.Actors.Changes;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Silo.Streams;
using Cavra.Actors.Streams;
using Cavra.Actors.Testing;
using Orleans.Streams;

namespace Cavra.Actors.Cluster;

/// <summary>Dead or slow subscribers cannot make a silo hold or publish messages without limit.</summary>
[Trait("Tier", "Fast")]
public sealed class StreamLimitTests
{
    private static readonly StreamId Inbox = StreamNames.GetInboxId("a");

    [Theory]
    [InlineData(10_000, 1, BoundedMessageBuffer.MaxCount)]
    [InlineData(100, 256 * 1024, 15)]
    public async Task Queue_OverLimit_KeepsNewestMessages(int count, int characters, int expectedCount)
    {
        var queue = new LocalStreamQueue();
        var update = CreateUpdate(characters);
        for (var i = 0; i < count; i++) queue.Add(Inbox, update);

        var messages = await queue.GetQueueMessagesAsync(int.MaxValue, CancellationToken.None);

        messages.Select(m => (int)m.SequenceToken.SequenceNumber).ShouldBe(Enumerable.Range(count - expectedCount + 1, expectedCount));
    }

    [Fact]
    public async Task GetQueueMessages_EmptyQueue_WaitsForMessage()
    {
        var queue = new LocalStreamQueue();
        var read = queue.GetQueueMessagesAsync(10, CancellationToken.None);
        read.IsCompleted.ShouldBeFalse();

        queue.Add(Inbox, CreateUpdate(1));

        (await read.WaitAsync(ClusterTestHarness.WaitTimeout)).ShouldHaveSingleItem();
    }

    [Fact]
    public void DeliveryCache_SlowSubscriber_DropsOnlyItsOldestMessages()
    {
        var cache = new StreamDeliveryCache();
        using var slow = cache.GetCacheCursor(Inbox, null);
        using var fast = cache.GetCacheCursor(Inbox, null);
        var update = CreateUpdate(256 * 1024);

        for (var sequence = 1; sequence <= 100; sequence++)
        {
            cache.AddToCache([new StreamMessage(Inbox, sequence, update), new StreamMessage(StreamNames.GetInboxId("b"), sequence, update)]);
            DrainCursor(fast).ShouldBe([sequence]);
        }

        cache.IsUnderPressure().ShouldBeFalse();
        DrainCursor(slow).ShouldBe(Enumerable.Range(86, 15));
    }

    [Fact]
    public void FollowerRegistry_RemovesExpiredFollowersAndIgnoresStaleRemove()
    {
        var (time, publisher, followers) = (new ManualTimeProvider(), new RecordingPublisher(), new SessionEventBroadcaster(e => throw e));
        var inboxes = new InboxFollowerRegistry(new(1), followers, publisher, time);
        foreach (var follower in (RunFollower[])[new("dead", 1), new("live", 1), new("live", 2)]) inboxes.AddOrRenew(follower);
        inboxes.Remove(new("live", 1));
        time.Advance(InboxFollowerRegistry.RenewalTimeout / 2);
        inboxes.AddOrRenew(new("live", 2));
        time.Advance(InboxFollowerRegistry.RenewalTimeout / 2);

        inboxes.RemoveExpired();
        followers.PublishEvents(CreateUpdate(1).News.Events);

        publisher.Inboxes.ShouldBe(["live"]);
    }

    private static List<int> DrainCursor(IQueueCacheCursor cursor)
    {
        List<int> sequences = [];
        while (cursor.MoveNextWithResult().Kind == QueueCacheCursorMoveResultKind.Success)
            sequences.Add((int)cursor.GetCurrent(out _)!.SequenceToken.SequenceNumber);
        return sequences;
    }

    private static RunUpdate CreateUpdate(int characters) => new(new(1), new(1, [new StoredEvent
    {
        SessionId = new(1),
        EventId = 1,
        EventType = "step.output",
        Payload = new('x', characters),
        Actor = "system",
        CreatedAt = SessionTestData.T0,
        Hash = [],
    }]));

    private sealed class RecordingPublisher : IEventPublisher
    {
        public List<string> Inboxes { get; } = [];

        public Task PublishChangesAsync(TenantId tenant, ImmutableArray<Change> changes) => throw new NotSupportedException();

        public Task PublishSessionUpdateAsync(string inbox, RunUpdate update)
        {
            Inboxes.Add(inbox);
            return Task.CompletedTask;
        }
    }
}
