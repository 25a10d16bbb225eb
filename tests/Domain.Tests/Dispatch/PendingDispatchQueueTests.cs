using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Domain.Tests.Dispatch;

public class PendingDispatchQueueTests
{
    private readonly PendingDispatchQueue _queue = new();

    [Fact]
    public void FindOldest_AddedOutOfOrder_ReturnsOldestFirst()
    {
        foreach (var session in new long[] { 3, 1, 2 }) EnqueueSession(session);

        DrainQueue().ShouldBe([1, 2, 3]);
    }

    [Fact]
    public void FindOldest_ExcludedMatchKey_SkipsAllItsSessions()
    {
        EnqueueSession(1, "rare");
        EnqueueSession(2);
        EnqueueSession(3, "rare");
        _queue.TryGet(new(1), out var rare).ShouldBeTrue();

        _queue.FindOldest([rare!.MatchKey])!.Session.Value.ShouldBe(2);
    }

    [Fact]
    public void Add_SameSessionTwice_QueuesOnce()
    {
        EnqueueSession(1);
        EnqueueSession(1);

        _queue.Count.ShouldBe(1);
        _queue.GetPosition(new(1)).ShouldBe(1);
        _queue.GetPosition(new(9)).ShouldBeNull();
    }

    [Fact]
    public void GetPosition_ManySessions_CountsOlderSessions()
    {
        for (var session = 1; session <= 50; session++) EnqueueSession(session);

        _queue.GetPosition(new(1)).ShouldBe(1);
        _queue.GetPosition(new(20)).ShouldBe(20);
        _queue.GetPosition(new(50)).ShouldBe(50);
    }

    private void EnqueueSession(long session, string? capability = null) =>
        _queue.Add(new PendingDispatch(capability is null ? CreateDispatchRequest(session) : CreateDispatchRequest(session, 1, capability)));

    private List<long> DrainQueue()
    {
        var order = new List<long>();
        while (_queue.FindOldest([]) is { } next)
        {
            order.Add(next.Session.Value);
            _queue.Remove(next.Session);
        }

        return order;
    }
}
