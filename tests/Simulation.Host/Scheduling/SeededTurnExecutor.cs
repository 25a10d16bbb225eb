using Cavra.Actors.Testing;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Runs a whole silo on the calling thread with a virtual clock, in an order that the seed determines. The code under test awaits as usual;
/// when nothing is runnable, the clock advances to the next timer. Code that leaves the context (<c>ConfigureAwait(false)</c>,
/// <c>Task.Run</c>, real I/O) escapes the ordering and causes a "Nothing can run" error. Stop the silo before disposing its container,
/// because disposal awaits that way.
/// </summary>
public sealed class SeededTurnExecutor(int seed, ManualTimeProvider time) : SynchronizationContext, ITurnExecutor
{
    private readonly Random _random = new(seed);
    private readonly List<Action> _ready = [];
    private readonly Lock _gate = new();

    /// <summary>The number of work items that have run.</summary>
    public long Steps { get; private set; }

    public void Schedule(IThreadPoolWorkItem queue, bool again) => Add(queue.Execute);

    public override void Post(SendOrPostCallback d, object? state) => Add(() => d(state));

    public override void Send(SendOrPostCallback d, object? state) => d(state);

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>
    /// Runs <paramref name="main"/> to completion and returns its result. Throws if no work is runnable, or after
    /// <paramref name="mostSteps"/> work items.
    /// </summary>
    public T Run<T>(Func<Task<T>> main, long mostSteps = 10_000_000)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            var task = main();
            var last = Steps + mostSteps;
            while (!task.IsCompleted)
            {
                if (Steps >= last)
                    throw new InvalidOperationException($"No end after {mostSteps} steps.");
                if (!Step() && !time.FireNext())
                    throw new InvalidOperationException("Nothing can run and no timer is set: the code waits for something that never comes.");
            }

#pragma warning disable VSTHRD002 // It has completed.
            return task.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    public void Run(Func<Task> main, long mostSteps = 10_000_000) => Run(async () =>
    {
        await main();
        return true;
    }, mostSteps);

    /// <summary>Runs one randomly chosen work item. Returns false if none is ready.</summary>
    public bool Step()
    {
        Action work;
        lock (_gate)
        {
            if (_ready.Count == 0)
                return false;
            var index = _random.Next(_ready.Count);
            work = _ready[index];
            _ready.RemoveAt(index);
        }

        Steps++;
        work();
        SetSynchronizationContext(this);
        return true;
    }

    private void Add(Action work)
    {
        lock (_gate)
            _ready.Add(work);
    }
}
