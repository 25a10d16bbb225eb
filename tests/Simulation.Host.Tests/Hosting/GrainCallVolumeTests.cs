namespace Cavra.Actors.Simulation.Silos.Tests.Hosting;

internal interface ITallyGrain : IGrainWithStringKey
{
    Task Count(int sender, int number);

    Task<long> Total();

    Task<int> Forward(int sender, int number, int hops);
}

internal sealed class TallyGrain(GrainTestProbe probe) : Grain, ITallyGrain
{
    private readonly Dictionary<int, int> _lastNumberBySender = [];
    private long _total;
    private int _calls;

    public async Task Count(int sender, int number)
    {
        if (_lastNumberBySender.GetValueOrDefault(sender) is var last && last >= number)
            probe.AddMark($"{this.GetPrimaryKeyString()}: {number} after {last} of {sender}");
        _lastNumberBySender[sender] = number;
        var before = _total;
        if (++_calls % 3 == 0)
            await Task.Yield();
        _total = before + 1;
    }

    public Task<long> Total() => Task.FromResult(_total);

    public Task<int> Forward(int sender, int number, int hops) => hops == 0
        ? Task.FromResult(number)
        : GrainFactory.GetGrain<ITallyGrain>($"{((sender * 31) + number) % 1_000}/{hops}").Forward(sender, number, hops - 1);
}

/// <summary>
/// Sends many calls to many grains and checks that no call is lost or duplicated, and that each sender's calls stay in order.
/// </summary>
public sealed class GrainCallVolumeTests
{
    [Fact]
    public async Task Call_100000CallsTo1000Grains_EachArrivesOnceInOrder()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var grains = Enumerable.Range(0, 1_000).Select(i => host.GetGrain<ITallyGrain>($"{i}")).ToArray();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(Enumerable.Range(0, 20).Select(sender => Task.Run(async () =>
        {
            for (var number = 1; number <= 5; number++)
                await Task.WhenAll(grains.Select(g => g.Count(sender, number)));
        }))));
        (await Task.WhenAll(grains.Select(g => g.Total()))).ShouldAllBe(total => total == 100);
        host.Probe.Marks.ShouldBeEmpty();
        host.Silo.ActivationCount.ShouldBe(1_000);
    }

    [Fact]
    public async Task Call_ManyConcurrentCallChains_EachReturnsItsResult()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var results = await GrainHostFixture.WaitWithTimeoutAsync(
            Task.WhenAll(Enumerable.Range(0, 5_000).Select(i => host.GetGrain<ITallyGrain>($"start {i % 50}").Forward(i, i * 2, 3)))
        );
        results.ShouldBe(Enumerable.Range(0, 5_000).Select(i => i * 2));
    }
}
