namespace Cavra.Actors.Simulation.Silos.Tests.Scheduling;

internal interface ITurnGrain : IGrainWithStringKey
{
    Task Wait(string barrier);

    Task Mark(string mark);

    [AlwaysInterleave]
    Task MarkInterleaved(string mark);

    [ReadOnly]
    Task WaitReadOnly(string barrier);

    [OneWay]
    Task Tell(string barrier);

    Task<bool> OnOwnScheduler();

    Task SpawnTasks(int count);

    Task<int> CallBack(string other);

    Task<int> AskBack(string origin);

    Task<int> Value();
}

/// <summary>
/// A grain that waits at barriers and records marks. If two of its turns run concurrently, it records a mark that fails the test.
/// </summary>
internal abstract class TurnGrainBase(GrainTestProbe probe) : Grain, ITurnGrain
{
    private int _activeTurns;

    public async Task Wait(string barrier)
    {
        RecordTurn($"{barrier} begins");
        await probe.GetBarrier(barrier).ArriveAndWaitAsync();
        RecordTurn($"{barrier} ends");
    }

    public Task Mark(string mark)
    {
        RecordTurn(mark);
        return Task.CompletedTask;
    }

    public Task MarkInterleaved(string mark) => Mark(mark);

    public Task WaitReadOnly(string barrier) => Wait(barrier);

    public async Task Tell(string barrier)
    {
        await Wait(barrier);
        throw new InvalidOperationException("nobody hears this");
    }

    public async Task<bool> OnOwnScheduler()
    {
        var grainScheduler = TaskScheduler.Current;
        if (grainScheduler == TaskScheduler.Default)
            return false;
        await Task.Yield();
        var afterYield = TaskScheduler.Current == grainScheduler;
        await Task.Run(() => Thread.Yield());
        var afterPool = TaskScheduler.Current == grainScheduler;
        var started = await Task.Factory.StartNew(
            () => TaskScheduler.Current == grainScheduler,
            CancellationToken.None,
            TaskCreationOptions.None,
            TaskScheduler.Current
        );
        return afterYield && afterPool && started && TaskScheduler.Current == grainScheduler;
    }

    public async Task SpawnTasks(int count)
    {
        var tasks = Enumerable.Range(0, count).Select(async _ =>
        {
            RecordTurn(null);
            await Task.Yield();
            RecordTurn(null);
            await Task.Run(() => Thread.Yield());
            RecordTurn(null);
        });
        await Task.WhenAll(tasks);
    }

    public Task<int> CallBack(string other) => GrainFactory.GetGrain<ITurnGrain>(other, GetType().FullName).AskBack(this.GetPrimaryKeyString());

    public Task<int> AskBack(string origin) => GrainFactory.GetGrain<ITurnGrain>(origin, GetType().FullName).Value();

    public Task<int> Value() => Task.FromResult(42);

    private void RecordTurn(string? mark)
    {
        if (Interlocked.Increment(ref _activeTurns) != 1)
            probe.AddMark("two turns at once");
        if (mark is not null)
            probe.AddMark(mark);
        Thread.Yield();
        Interlocked.Decrement(ref _activeTurns);
    }
}

internal sealed class TurnGrain(GrainTestProbe probe) : TurnGrainBase(probe);

[Reentrant]
internal sealed class ReentrantTurnGrain(GrainTestProbe probe) : TurnGrainBase(probe);
