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
    private readonly Lock _lock = new();

    /// <summary>The number of work items that have run.</summary>
    public long StepCount { get; private set; }

    public void ScheduleQueue(IThreadPoolWorkItem queue, bool isYielding) => AddReadyWork(queue.Execute);

    public override void Post(SendOrPostCallback d, object? state) => AddReadyWork(() => d(state));

    public override void Send(SendOrPostCallback d, object? state) => d(state);

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>
    /// Runs <paramref name="main"/> to completion and returns its result. Throws if no work is runnable, or after
    /// <paramref name="maxSteps"/> work items.
    /// </summary>
    public T RunToCompletion<T>(Func<Task<T>> main, long maxSteps = 10_000_000)
    {
        var previousContext = Current;
        SetSynchronizationContext(this);
        try
        {
            var task = main();
            var stepLimit = StepCount + maxSteps;
            while (!task.IsCompleted)
            {
                if (StepCount >= stepLimit)
                    throw new InvalidOperationException($"No end after {maxSteps} steps.");
                if (!TryRunStep() && !time.TryFireNextTimer())
                    throw new InvalidOperationException("Nothing can run and no timer is set: the code waits for something that never comes.");
            }

#pragma warning disable VSTHRD002 // It has completed.
            return task.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        }
        finally
        {
            SetSynchronizationContext(previousContext);
        }
    }

    public void RunToCompletion(Func<Task> main, long maxSteps = 10_000_000) => RunToCompletion(async () =>
    {
        await main();
        return true;
    }, maxSteps);

    /// <summary>Runs one randomly chosen work item. Returns false if none is ready.</summary>
    public bool TryRunStep()
    {
        Action work;
        lock (_lock)
        {
            if (_ready.Count == 0)
                return false;
            var index = _random.Next(_ready.Count);
            work = _ready[index];
            _ready.RemoveAt(index);
        }

        StepCount++;
        work();
        SetSynchronizationContext(this);
        return true;
    }

    private void AddReadyWork(Action work)
    {
        lock (_lock)
            _ready.Add(work);
    }
}
