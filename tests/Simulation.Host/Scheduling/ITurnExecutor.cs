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
    /// <param name="again">True if the queue has just used up its quantum and should yield to other queues.</param>
    void Schedule(IThreadPoolWorkItem queue, bool again);
}

/// <summary>
/// The default executor, which runs turns on the thread pool. New work goes to the current thread's local queue, and yielding work goes to
/// the global queue. A thread runs its newest local work first, so older items could starve under steady load. To prevent this, new work
/// periodically goes to the global queue too.
/// </summary>
internal sealed class ThreadPoolTurnExecutor : ITurnExecutor
{
    private const int NearInARow = 16;

    [ThreadStatic]
    private static int _near;

    public void Schedule(IThreadPoolWorkItem queue, bool again)
    {
        var near = !again && ++_near < NearInARow;
        if (!near) _near = 0;
        ThreadPool.UnsafeQueueUserWorkItem(queue, preferLocal: near);
    }
}
