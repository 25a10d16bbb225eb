using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

public class SessionFollowersTests
{
    private readonly List<Exception> _left = [];
    private long _last;

    [Fact]
    public void FollowerThatKeepsUp_GetsEachCommitAtOnce()
    {
        var (followers, reader) = (new SessionEventBroadcaster(_left.Add), new Reader());
        followers.AddFollower(reader);
        followers.AddFollower(reader);

        followers.PublishEvents(Events(2));
        followers.PublishEvents(Events(1));

        reader.Told.Select(n => (n.LastEventId, n.Events.Length)).ShouldBe([(2, 2), (3, 1)]);
    }

    [Fact]
    public void SlowFollower_HasOneMessageUnderWay_AndThenGetsTheRestInOne()
    {
        var (followers, reader) = (new SessionEventBroadcaster(_left.Add), new Reader { Answer = new() });
        followers.AddFollower(reader);
        for (var i = 0; i < 100; i++) followers.PublishEvents(Events(1));
        reader.Told.Count.ShouldBe(1);

        reader.AnswerOnce();

        reader.Told.Count.ShouldBe(2);
        reader.Told[1].Events.Select(e => e.EventId).ShouldBe(Enumerable.Range(2, 99).Select(i => (long)i));
    }

    [Theory]
    [InlineData(10_000, 10)]
    [InlineData(20, 100_000)]
    public void WhatIsTooMuchToKeep_IsLeftToTheTable(int commits, int characters)
    {
        var (followers, reader) = (new SessionEventBroadcaster(_left.Add), new Reader { Answer = new() });
        followers.AddFollower(reader);
        for (var i = 0; i < commits; i++) followers.PublishEvents(Events(1, characters));

        reader.AnswerOnce();

        reader.Told[1].LastEventId.ShouldBe(commits);
        reader.Told[1].Events.Sum(e => e.Payload.Length + 1).ShouldBeLessThan(300_000);
        reader.Told[1].Events.Length.ShouldBeLessThan(257);
        if (!reader.Told[1].Events.IsEmpty) reader.Told[1].Events[^1].EventId.ShouldBe(commits);
    }

    [Fact]
    public void FollowerThatIsGone_IsGivenUp_AndMayComeAgain()
    {
        var (followers, reader, other) = (new SessionEventBroadcaster(_left.Add), new Reader { Answer = new() }, new Reader());
        followers.AddFollower(reader);
        followers.AddFollower(other);
        followers.PublishEvents(Events(1));
        reader.Answer!.SetException(new InvalidOperationException("gone"));
        followers.PublishEvents(Events(1));
        _left.Count.ShouldBe(1);
        reader.Told.Count.ShouldBe(1);

        reader.Answer = null;
        followers.AddFollower(reader);
        followers.PublishEvents(Events(1));

        reader.Told.Select(n => n.LastEventId).ShouldBe([1, 3]);
        other.Told.Count.ShouldBe(3);
    }

    [Fact]
    public void FollowerThatAskedAnew_IsKept_WhenItsEarlierMessageFails()
    {
        var (followers, reader) = (new SessionEventBroadcaster(_left.Add), new Reader { Answer = new() });
        followers.AddFollower(reader);
        followers.PublishEvents(Events(1));
        var lost = reader.Answer!;
        followers.RemoveFollower(reader);
        reader.Answer = null;
        followers.AddFollower(reader);

        lost.SetException(new TimeoutException("on the connection before this one"));
        followers.PublishEvents(Events(1));

        reader.Told.Select(n => n.LastEventId).ShouldBe([1, 2]);
    }

    private ImmutableArray<StoredEvent> Events(int count, int characters = 2) =>
    [
        .. Enumerable.Range(0, count).Select(_ => new StoredEvent
        {
            SessionId = SessionGiven.Number,
            EventId = ++_last,
            EventType = EventTypes.StepOutput,
            Payload = new string('x', characters),
            Actor = "system",
            CreatedAt = SessionGiven.T0,
            Hash = [],
        }),
    ];

    private sealed class Reader : ISessionFollower
    {
        public List<SessionNews> Told { get; } = [];

        public TaskCompletionSource? Answer { get; set; }

        public void AnswerOnce()
        {
            var answer = Answer!;
            Answer = null;
            answer.SetResult();
        }

        public Task OnEventsCommittedAsync(SessionNews update)
        {
            Told.Add(update);
            return Answer?.Task ?? Task.CompletedTask;
        }
    }
}
