namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Enforces the worker's <c>max-concurrency</c>, even if many sessions resume at once after approvals. Steps start in arrival order.
/// Rollbacks never wait, because that would leave a partial change in place. The queue is bounded by the number of assigned sessions.
/// </summary>
internal sealed class StepConcurrencyLimiter(int maxConcurrency)
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource<bool>> _waiting = new();
    private int _running;

    /// <summary>
    /// Waits for a slot. Returns false if the command is stopped first. If it returns true, the caller must call <see cref="ReleaseSlot"/>.
    /// </summary>
    internal Task<bool> AcquireSlotAsync(ActiveStepExecution execution)
    {
        TaskCompletionSource<bool> waiter;
        lock (_lock)
        {
            if (execution.Key.IsRollback || _running < maxConcurrency)
            {
                _running++;
                return Task.FromResult(true);
            }

            waiter = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(waiter);
        }

        return WaitForSlotAsync(waiter, execution.StopSource.Token);
    }

    /// <summary>Releases a slot and passes it to the next waiting command.</summary>
    internal void ReleaseSlot()
    {
        lock (_lock)
        {
            _running--;
            while (_running < maxConcurrency && _waiting.TryDequeue(out var next))
                if (next.TrySetResult(true))
                    _running++;
        }
    }

    private static async Task<bool> WaitForSlotAsync(TaskCompletionSource<bool> waiter, CancellationToken cancellationToken)
    {
        using (cancellationToken.Register(() => waiter.TrySetResult(false)))
            return await waiter.Task;
    }
}
