using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Cavra.Actors.Simulation.Silos.Tests;

/// <summary>Records marks from the grains under test and provides the barriers at which they wait.</summary>
internal sealed class Probe
{
    private readonly ConcurrentQueue<string> _marks = new();

    public ConcurrentDictionary<string, Gate> Gates { get; } = new();

    public string[] Marks => [.. _marks];

    public void Mark(string mark) => _marks.Enqueue(mark);

    public Gate Gate(string name) => Gates.GetOrAdd(name, _ => new Gate());
}

/// <summary>
/// Blocks the code under test until the test opens the barrier. The test can also wait until the code has reached the barrier.
/// </summary>
internal sealed class Gate
{
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<bool> _arrivals = Channel.CreateUnbounded<bool>();

    public void Open() => _open.TrySetResult();

    public Task Pass()
    {
        _arrivals.Writer.TryWrite(true);
        return _open.Task;
    }

    /// <summary>Waits until one more caller has reached the barrier.</summary>
    public Task Arrived() => _arrivals.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
}
