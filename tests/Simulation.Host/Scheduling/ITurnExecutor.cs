namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Decides when and on which thread turns run. The silo passes a queue that has work. The executor calls
/// <see cref="IThreadPoolWorkItem.Execute"/> on it once, never concurrently, and the queue runs a bounded number of turns. The simulator
/// uses an executor that runs the whole silo on one thread in a seeded order.
/// </summary>
public interface ITurnExecutor
{
    /// <summary>Schedules a queue that has work. The queue must not run before this method returns.</summary>
    /// <param name="queue">The queue of one activation, observer or subscriber.</param>
    /// <param name="isYielding">True if the queue has just used up its quantum and should yield to other queues.</param>
    void ScheduleQueue(IThreadPoolWorkItem queue, bool isYielding);
}

/// <summary>
/// The default executor, which runs turns on the thread pool. New work goes to the current thread's local queue, and yielding work goes to
/// the global queue. A thread runs its newest local work first, so older items could starve under steady load. To prevent this, new work
/// periodically goes to the global queue too.
/// </summary>
internal sealed class ThreadPoolTurnExecutor : ITurnExecutor
{
    private const int MaxConsecutiveLocal = 16;

    [ThreadStatic]
    private static int _consecutiveLocal;

    public void ScheduleQueue(IThreadPoolWorkItem queue, bool isYielding)
    {
        var preferLocal = !isYielding && ++_consecutiveLocal < MaxConsecutiveLocal;
        if (!preferLocal) _consecutiveLocal = 0;
        ThreadPool.UnsafeQueueUserWorkItem(queue, preferLocal: preferLocal);
    }
}
