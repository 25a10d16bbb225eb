using Cavra.Actors.Domain.Dispatch;
using static Cavra.Actors.Domain.Tests.Dispatch.DispatchTestData;

namespace Cavra.Actors.Domain.Tests.Dispatch;

public class WorkerRosterTests
{
    private readonly WorkerRoster _roster = new();

    [Fact]
    public void SelectWorker_TwoEqualWorkers_Alternates()
    {
        AddWorker("w1", load: 0);
        AddWorker("w2", load: 0);

        var chosen = Enumerable.Range(0, 4).Select(_ => SelectWorkerId()).ToArray();

        chosen.Distinct().Count().ShouldBe(2);
        chosen[0].ShouldBe(chosen[2]);
        chosen[1].ShouldBe(chosen[3]);
    }

    [Fact]
    public void SelectWorker_AffinityKey_KeepsWorkerUntilItIsFull()
    {
        AddWorker("w1", load: 0);
        AddWorker("w2", load: 0);
        TrackedWorker SelectFor(string key) => _roster.SelectWorker(new PendingDispatch(CreateDispatchRequest() with { AffinityKey = key }), T0)!;

        var first = SelectFor("7/otto");

        SelectFor("7/otto").ShouldBeSameAs(first);
        Enumerable.Range(1, 20).Select(n => SelectFor($"{n}/otto")).Distinct().Count().ShouldBe(2);
        first.UpdateLoad(first.View.MaxConcurrency);
        SelectFor("7/otto").ShouldNotBeSameAs(first);
    }

    [Fact]
    public void UpdateWorker_StaleView_IsIgnored()
    {
        _roster.UpdateWorker(CreateWorkerView("w1") with { AsOf = T0.AddSeconds(1) });
        _roster.UpdateWorker(CreateWorkerView("w1") with { AsOf = T0, Transport = null });

        SelectWorkerId().ShouldBe("w1");
    }

    [Fact]
    public void UpdateWorker_StoredViewFarInFuture_IsReplaced()
    {
        _roster.UpdateWorker(CreateWorkerView("w1") with { AsOf = T0.AddHours(1), Transport = null });
        _roster.UpdateWorker(CreateWorkerView("w1") with { AsOf = T0 });

        SelectWorkerId().ShouldBe("w1");
    }

    [Fact]
    public void SelectWorker_DifferentCapacities_PicksLowestRelativeLoad()
    {
        _roster.UpdateWorker(CreateWorkerView("small") with { MaxConcurrency = 2, CurrentLoad = 1 });
        _roster.UpdateWorker(CreateWorkerView("large") with { MaxConcurrency = 10, CurrentLoad = 4 });

        SelectWorkerId().ShouldBe("large");
    }

    [Fact]
    public void SelectWorker_AvoidedWorker_IsPickedOnlyIfNoOtherMatches()
    {
        AddWorker("w1", load: 0);
        AddWorker("w2", load: 1);
        var pending = new PendingDispatch(CreateDispatchRequest() with { Avoid = [new("w1")] });
        _roster.SelectWorker(pending, T0)!.Id.Value.ShouldBe("w2");

        _roster.UpdateWorker(CreateWorkerView("w2") with { Transport = null });

        _roster.SelectWorker(pending, T0)!.Id.Value.ShouldBe("w1");
    }

    /// <summary>The other worker can stay full for as long as an approval is open (found by the simulator, seed 935).</summary>
    [Fact]
    public void SelectWorker_AllOthersFull_PicksAvoidedWorker()
    {
        AddWorker("w1", load: 0);
        AddWorker("w2", load: 1);
        var pending = new PendingDispatch(CreateDispatchRequest() with { Avoid = [new("w1")] });
        _roster.SelectWorker(pending, T0)!.IsRefusing = true;

        _roster.SelectWorker(pending, T0)!.Id.Value.ShouldBe("w1");
    }

    [Fact]
    public void SelectWorker_RefusingWorker_IsEligibleAfterLoadUpdate()
    {
        AddWorker("w1", load: 2);
        var slot = _roster.SelectWorker(new PendingDispatch(CreateDispatchRequest()), T0)!;
        slot.IsRefusing = true;
        _roster.SelectWorker(new PendingDispatch(CreateDispatchRequest()), T0).ShouldBeNull();

        slot.UpdateLoad(1);

        SelectWorkerId().ShouldBe("w1");
    }

    [Fact]
    public void B10_SelectWorker_UnhealthyWorker_IsEligibleAfterSixtySeconds()
    {
        _roster.UpdateWorker(CreateWorkerView() with { LastBadAt = T0 });
        var pending = new PendingDispatch(CreateDispatchRequest());

        _roster.SelectWorker(pending, T0.AddMilliseconds(59_999)).ShouldBeNull();
        _roster.SelectWorker(pending, T0.AddSeconds(60)).ShouldNotBeNull();
    }

    private void AddWorker(string id, int load) => _roster.UpdateWorker(CreateWorkerView(id) with { CurrentLoad = load });

    private string SelectWorkerId() => _roster.SelectWorker(new PendingDispatch(CreateDispatchRequest()), T0)!.Id.Value;
}
