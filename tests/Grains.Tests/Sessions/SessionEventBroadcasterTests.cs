using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

public class SessionEventBroadcasterTests
{
    private readonly List<Exception> _followerErrors = [];
    private long _lastEventId;

    [Fact]
    public void PublishEvents_FastFollower_DeliversEachCommitImmediately()
    {
        var (broadcaster, follower) = (new SessionEventBroadcaster(_followerErrors.Add), new RecordingFollower());
        broadcaster.AddFollower(follower);
        broadcaster.AddFollower(follower);

        broadcaster.PublishEvents(CreateEvents(2));
        broadcaster.PublishEvents(CreateEvents(1));

        follower.Updates.Select(n => (n.LastEventId, n.Events.Length)).ShouldBe([(2, 2), (3, 1)]);
    }

    [Fact]
    public void PublishEvents_SlowFollower_BatchesEventsWhileOneCallIsPending()
    {
        var (broadcaster, follower) = (new SessionEventBroadcaster(_followerErrors.Add), new RecordingFollower { PendingResponse = new() });
        broadcaster.AddFollower(follower);
        for (var i = 0; i < 100; i++) broadcaster.PublishEvents(CreateEvents(1));
        follower.Updates.Count.ShouldBe(1);

        follower.CompletePendingResponse();

        follower.Updates.Count.ShouldBe(2);
        follower.Updates[1].Events.Select(e => e.EventId).ShouldBe(Enumerable.Range(2, 99).Select(i => (long)i));
    }

    [Theory]
    [InlineData(10_000, 10)]
    [InlineData(20, 100_000)]
    public void PublishEvents_BacklogOverLimit_BoundsBufferButReportsLastId(int commits, int characters)
    {
        var (broadcaster, follower) = (new SessionEventBroadcaster(_followerErrors.Add), new RecordingFollower { PendingResponse = new() });
        broadcaster.AddFollower(follower);
        for (var i = 0; i < commits; i++) broadcaster.PublishEvents(CreateEvents(1, characters));

        follower.CompletePendingResponse();

        follower.Updates[1].LastEventId.ShouldBe(commits);
        follower.Updates[1].Events.Sum(e => e.Payload.Length + 1).ShouldBeLessThan(300_000);
        follower.Updates[1].Events.Length.ShouldBeLessThan(257);
        if (!follower.Updates[1].Events.IsEmpty) follower.Updates[1].Events[^1].EventId.ShouldBe(commits);
    }

    [Fact]
    public void PublishEvents_FollowerFails_DropsItUntilAddedAgain()
    {
        var (broadcaster, follower, other) = (new SessionEventBroadcaster(_followerErrors.Add), new RecordingFollower { PendingResponse = new() },
            new RecordingFollower());
        broadcaster.AddFollower(follower);
        broadcaster.AddFollower(other);
        broadcaster.PublishEvents(CreateEvents(1));
        follower.PendingResponse!.SetException(new InvalidOperationException("gone"));
        broadcaster.PublishEvents(CreateEvents(1));
        _followerErrors.Count.ShouldBe(1);
        follower.Updates.Count.ShouldBe(1);

        follower.PendingResponse = null;
        broadcaster.AddFollower(follower);
        broadcaster.PublishEvents(CreateEvents(1));

        follower.Updates.Select(n => n.LastEventId).ShouldBe([1, 3]);
        other.Updates.Count.ShouldBe(3);
    }

    [Fact]
    public void AddFollower_ResubscribedBeforeOldCallFails_StaysSubscribed()
    {
        var (broadcaster, follower) = (new SessionEventBroadcaster(_followerErrors.Add), new RecordingFollower { PendingResponse = new() });
        broadcaster.AddFollower(follower);
        broadcaster.PublishEvents(CreateEvents(1));
        var staleResponse = follower.PendingResponse!;
        broadcaster.RemoveFollower(follower);
        follower.PendingResponse = null;
        broadcaster.AddFollower(follower);

        staleResponse.SetException(new TimeoutException("on the connection before this one"));
        broadcaster.PublishEvents(CreateEvents(1));

        follower.Updates.Select(n => n.LastEventId).ShouldBe([1, 2]);
    }

    private ImmutableArray<StoredEvent> CreateEvents(int count, int characters = 2) =>
    [
        .. Enumerable.Range(0, count).Select(_ => new StoredEvent
        {
            SessionId = SessionTestData.TestSessionId,
            EventId = ++_lastEventId,
            EventType = EventTypes.StepOutput,
            Payload = new string('x', characters),
            Actor = "system",
            CreatedAt = SessionTestData.T0,
            Hash = [],
        }),
    ];

    private sealed class RecordingFollower : ISessionFollower
    {
        public List<SessionNews> Updates { get; } = [];

        public TaskCompletionSource? PendingResponse { get; set; }

        public void CompletePendingResponse()
        {
            var response = PendingResponse!;
            PendingResponse = null;
            response.SetResult();
        }

        public Task OnEventsCommittedAsync(SessionNews update)
        {
            Updates.Add(update);
            return PendingResponse?.Task ?? Task.CompletedTask;
        }
    }
}
