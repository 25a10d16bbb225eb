using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Cavra.Actors.Simulation.Silos.Tests;

/// <summary>Records marks from the grains under test and provides the barriers at which they wait.</summary>
internal sealed class GrainTestProbe
{
    private readonly ConcurrentQueue<string> _marks = new();

    public ConcurrentDictionary<string, GrainTestBarrier> Barriers { get; } = new();

    public string[] Marks => [.. _marks];

    public void AddMark(string mark) => _marks.Enqueue(mark);

    public GrainTestBarrier GetBarrier(string name) => Barriers.GetOrAdd(name, _ => new GrainTestBarrier());
}

/// <summary>
/// Blocks the code under test until the test opens the barrier. The test can also wait until the code has reached the barrier.
/// </summary>
internal sealed class GrainTestBarrier
{
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<bool> _arrivals = Channel.CreateUnbounded<bool>();

    public void Open() => _open.TrySetResult();

    public Task ArriveAndWaitAsync()
    {
        _arrivals.Writer.TryWrite(true);
        return _open.Task;
    }

    /// <summary>Waits until one more caller has reached the barrier.</summary>
    public Task WaitForArrivalAsync() => _arrivals.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
}
