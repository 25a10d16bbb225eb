using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Grains.Dispatch.DispatchGiven;

namespace Cavra.Actors.Grains.Dispatch;

public class WorkerRosterTests
{
    private readonly WorkerRoster _roster = new();

    [Fact]
    public void TwoEqualWorkers_TakeTurns()
    {
        Add("w1", load: 0);
        Add("w2", load: 0);

        var chosen = Enumerable.Range(0, 4).Select(_ => Choose()).ToArray();

        chosen.Distinct().Count().ShouldBe(2);
        chosen[0].ShouldBe(chosen[2]);
        chosen[1].ShouldBe(chosen[3]);
    }

    [Fact]
    public void OlderViewOvertakenByANewerOne_ChangesNothing()
    {
        _roster.UpdateWorker(Worker("w1") with { AsOf = T0.AddSeconds(1) });
        _roster.UpdateWorker(Worker("w1") with { AsOf = T0, Transport = null });

        Choose().ShouldBe("w1");
    }

    [Fact]
    public void KnownViewOfAHostWhoseClockWasWrong_GivesWay()
    {
        _roster.UpdateWorker(Worker("w1") with { AsOf = T0.AddHours(1), Transport = null });
        _roster.UpdateWorker(Worker("w1") with { AsOf = T0 });

        Choose().ShouldBe("w1");
    }

    [Fact]
    public void LeastLoadedForItsSize_IsChosen()
    {
        _roster.UpdateWorker(Worker("small") with { MaxConcurrency = 2, CurrentLoad = 1 });
        _roster.UpdateWorker(Worker("large") with { MaxConcurrency = 10, CurrentLoad = 4 });

        Choose().ShouldBe("large");
    }

    [Fact]
    public void WorkerThatFailedTheSession_IsChosenOnlyWhenNoOtherFits()
    {
        Add("w1", load: 0);
        Add("w2", load: 1);
        var needs = new PendingDispatch(Request() with { Avoid = [new("w1")] });
        _roster.SelectWorker(needs, T0)!.Id.Value.ShouldBe("w2");

        _roster.UpdateWorker(Worker("w2") with { Transport = null });

        _roster.SelectWorker(needs, T0)!.Id.Value.ShouldBe("w1");
    }

    /// <summary>The other worker can stay full for as long as an approval is open (found by the simulator, seed 935).</summary>
    [Fact]
    public void WorkerThatFailedTheSession_IsChosenWhenAllOthersAreFull()
    {
        Add("w1", load: 0);
        Add("w2", load: 1);
        var needs = new PendingDispatch(Request() with { Avoid = [new("w1")] });
        _roster.SelectWorker(needs, T0)!.IsRefusing = true;

        _roster.SelectWorker(needs, T0)!.Id.Value.ShouldBe("w1");
    }

    [Fact]
    public void RefusedWorker_IsAskedAgainOnceItIsHeardOf()
    {
        Add("w1", load: 2);
        var slot = _roster.SelectWorker(new PendingDispatch(Request()), T0)!;
        slot.IsRefusing = true;
        _roster.SelectWorker(new PendingDispatch(Request()), T0).ShouldBeNull();

        slot.UpdateLoad(1);

        Choose().ShouldBe("w1");
    }

    [Fact]
    public void B10_UnhealthyWorker_FitsAgainAfterSixtySecondsWithoutAnyNews()
    {
        _roster.UpdateWorker(Worker() with { LastBadAt = T0 });
        var needs = new PendingDispatch(Request());

        _roster.SelectWorker(needs, T0.AddMilliseconds(59_999)).ShouldBeNull();
        _roster.SelectWorker(needs, T0.AddSeconds(60)).ShouldNotBeNull();
    }

    private void Add(string id, int load) => _roster.UpdateWorker(Worker(id) with { CurrentLoad = load });

    private string Choose() => _roster.SelectWorker(new PendingDispatch(Request()), T0)!.Id.Value;
}
