using System.Runtime.CompilerServices;

namespace Cavra.Actors.Simulation.Silos.Tests.Observers;

internal interface IChatObserver : IGrainObserver
{
    Task Said(string text);
}

internal interface IChatGrain : IGrainWithStringKey
{
    Task Join(IChatObserver observer);

    Task Say(string text);
}

internal sealed class ChatGrain : Grain, IChatGrain
{
    private readonly List<IChatObserver> _observers = [];

    public Task Join(IChatObserver observer)
    {
        _observers.Add(observer);
        return Task.CompletedTask;
    }

    public Task Say(string text) => Task.WhenAll(_observers.Select(o => o.Said(text)));
}

internal interface IListenerGrain : IGrainWithStringKey
{
    Task Listen(string chat);
}

/// <summary>A grain that is itself an observer.</summary>
internal sealed class ListenerGrain(GrainTestProbe probe) : Grain, IListenerGrain, IChatObserver
{
    public Task Listen(string chat) => GrainFactory.GetGrain<IChatGrain>(chat).Join(this.AsReference<IChatObserver>());

    public Task Said(string text)
    {
        probe.AddMark($"grain heard {text}");
        return Task.CompletedTask;
    }
}

/// <summary>
/// Tests Orleans observer semantics: observers receive one call at a time and are weakly referenced, so their owner must keep them alive.
/// </summary>
public sealed class ObserverTests
{
    private sealed class RecordingChatObserver(GrainTestProbe probe, string? barrier = null) : IChatObserver
    {
        public async Task Said(string text)
        {
            probe.AddMark($"begin {text}");
            if (barrier is not null)
                await probe.GetBarrier(barrier).ArriveAndWaitAsync();
            probe.AddMark($"end {text}");
        }
    }

    [Fact]
    public async Task Observer_ConcurrentCalls_RunInOrderOneAtATime()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var listener = new RecordingChatObserver(host.Probe, "g");
        var chat = host.Silo.CreateObjectReference<IChatObserver>(listener);
        Task[] calls = [chat.Said("1"), chat.Said("2")];
        await host.Probe.GetBarrier("g").WaitForArrivalAsync();
        host.Probe.Marks.ShouldBe(["begin 1"]);
        host.Probe.GetBarrier("g").Open();
        await GrainHostFixture.WaitWithTimeoutAsync(Task.WhenAll(calls));
        host.Probe.Marks.ShouldBe(["begin 1", "end 1", "begin 2", "end 2"]);
        GC.KeepAlive(listener);
    }

    [Fact]
    public async Task Observer_ReferenceDeleted_CallThrowsUnavailable()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var listener = new RecordingChatObserver(host.Probe);
        var reference = host.Silo.CreateObjectReference<IChatObserver>(listener);
        await host.GetGrain<IChatGrain>("c").Join(reference);
        await host.GetGrain<IChatGrain>("c").Say("1");
        host.Silo.DeleteObjectReference<IChatObserver>(reference);
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainHostUnavailableException>(() => host.GetGrain<IChatGrain>("c").Say("2")));
        host.Probe.Marks.ShouldBe(["begin 1", "end 1"]);
        GC.KeepAlive(listener);
    }

    [Fact]
    public async Task Observer_GarbageCollected_CallThrowsUnavailable()
    {
        await using var host = await GrainHostFixture.StartAsync();
        var reference = CreateUnrootedObserver(host);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        await GrainHostFixture.WaitWithTimeoutAsync(Should.ThrowAsync<GrainHostUnavailableException>(() => reference.Said("1")));
    }

    [Fact]
    public async Task Observer_ImplementedByGrain_ReceivesCall()
    {
        await using var host = await GrainHostFixture.StartAsync();
        await host.GetGrain<IListenerGrain>("l").Listen("c");
        await host.GetGrain<IChatGrain>("c").Say("hello");
        host.Probe.Marks.ShouldBe(["grain heard hello"]);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IChatObserver CreateUnrootedObserver(GrainHostFixture host) =>
        host.Silo.CreateObjectReference<IChatObserver>(new RecordingChatObserver(host.Probe));
}
