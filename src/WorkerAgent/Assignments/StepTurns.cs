namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Enforces the worker's <c>max-concurrency</c>, even if many sessions resume at once after approvals. Steps start in arrival order.
/// Rollbacks never wait, because that would leave a partial change in place. The queue is bounded by the number of assigned sessions.
/// </summary>
internal sealed class StepTurns(int mostAtOnce)
{
    private readonly Lock _lock = new();
    private readonly Queue<TaskCompletionSource<bool>> _waiting = new();
    private int _running;

    /// <summary>
    /// Waits for a slot. Returns false if the command is stopped first. If it returns true, the caller must call <see cref="End"/>.
    /// </summary>
    internal Task<bool> Begin(ActiveRun run)
    {
        TaskCompletionSource<bool> turn;
        lock (_lock)
        {
            if (run.Key.IsRollback || _running < mostAtOnce)
            {
                _running++;
                return Task.FromResult(true);
            }

            turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(turn);
        }

        return Wait(turn, run.Stop.Token);
    }

    /// <summary>Releases a slot and passes it to the next waiting command.</summary>
    internal void End()
    {
        lock (_lock)
        {
            _running--;
            while (_running < mostAtOnce && _waiting.TryDequeue(out var next))
                if (next.TrySetResult(true))
                    _running++;
        }
    }

    private static async Task<bool> Wait(TaskCompletionSource<bool> turn, CancellationToken cancellationToken)
    {
        using (cancellationToken.Register(() => turn.TrySetResult(false)))
            return await turn.Task;
    }
}
