using Cavra.Actors.Changes;

namespace Cavra.Actors.Contracts.Changes;

/// <summary>Tests the buffering of change notifications for a slow reader.</summary>
public sealed class PendingChangeBufferTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Add_SameItemTwice_KeepsOnlyLatestChange()
    {
        var pending = new PendingChangeBuffer();
        var signal = pending.WhenAvailable;
        signal.IsCompleted.ShouldBeFalse();

        pending.Add(new("run", "7", Noon.AddSeconds(1)));
        pending.Add(new("run", "7", Noon));

        signal.IsCompleted.ShouldBeTrue();
        pending.DequeueAll().ShouldBe([new Change("run", "7", Noon.AddSeconds(1))]);
        (pending.DequeueAll().Length, pending.WhenAvailable.IsCompleted).ShouldBe((0, false));
    }

    [Fact]
    public void Add_OverCapacity_CollapsesToOneChangePerType()
    {
        var pending = new PendingChangeBuffer();
        pending.Add(new("worker", "w", Noon));
        for (var n = 0; n < 10_000; n++) pending.Add(new("run", $"{n}", Noon.AddSeconds(n)));

        pending.DequeueAll().ShouldBe([new Change("worker", null, Noon), new Change("run", null, Noon.AddSeconds(9999))], ignoreOrder: true);
        pending.Add(new("run", "1", Noon));
        pending.DequeueAll().ShouldHaveSingleItem().Id.ShouldBe("1");
    }
}
