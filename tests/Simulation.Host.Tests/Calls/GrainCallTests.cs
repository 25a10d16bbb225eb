namespace Cavra.Actors.Simulation.Silos.Tests.Calls;

internal interface ICounterGrain : IGrainWithStringKey
{
    Task<int> Add(int by);

    ValueTask<string> Key();

    ValueTask Nothing();

    Task<int> Fail(string text);
}

internal sealed class CounterGrain : Grain, ICounterGrain
{
    private int _sum;

    public Task<int> Add(int by) => Task.FromResult(_sum += by);

    public async ValueTask<string> Key()
    {
        await Task.Yield();
        return this.GetPrimaryKeyString();
    }

    public ValueTask Nothing() => ValueTask.CompletedTask;

    public async Task<int> Fail(string text)
    {
        await Task.Yield();
        throw new FormatException(text);
    }
}

/// <summary>Tests Orleans call semantics: each key has one activation, and results and exceptions reach the caller unchanged.</summary>
public sealed class GrainCallTests
{
    [Fact]
    public async Task Call_TwoReferencesWithSameKey_ReachOneActivation()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await host.GetGrain<ICounterGrain>("a").Add(2);
        (await host.GetGrain<ICounterGrain>("a").Add(3)).ShouldBe(5);
        (await host.GetGrain<ICounterGrain>("b").Add(1)).ShouldBe(1);
        host.Silo.ActivationCount.ShouldBe(2);
    }

    [Fact]
    public async Task Call_ValueTaskMethods_Complete()
    {
        await using var host = await GrainHostFixture.StartAsync();
        (await host.GetGrain<ICounterGrain>("a").Key()).ShouldBe("a");
        await host.GetGrain<ICounterGrain>("a").Nothing();
    }

    [Fact]
    public async Task Call_MethodThrows_PreservesExceptionTypeAndStackTrace()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var error = await Should.ThrowAsync<FormatException>(() => host.GetGrain<ICounterGrain>("a").Fail("bad"));
        error.Message.ShouldBe("bad");
        error.StackTrace!.ShouldContain(nameof(CounterGrain.Fail));
        (await host.GetGrain<ICounterGrain>("a").Add(1)).ShouldBe(1);
    }
}
