namespace Cavra.Actors.Simulation.Silos;

internal abstract partial class TurnQueue
{
    /// <summary>Runs one quantum of turns. Only the executor calls this method.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        // Both contexts are empty on the thread pool, but an executor with a dedicated thread may have set them.
        var outerContext = ExecutionContext.Capture();
        var outerSynchronization = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        RunQuantum();
        if (outerContext is not null)
            ExecutionContext.Restore(outerContext);
        SynchronizationContext.SetSynchronizationContext(outerSynchronization);
    }

    private void RunQuantum()
    {
        ExecutionContext.Restore(CleanContext);
        for (var turns = Silo.Options.TurnsPerQuantum; turns > 0; turns--)
        {
            if (!TryDequeueTurn(out var continuation, out var request))
                return;
            try
            {
                if (continuation is not null)
                    continuation.Run();
                else
                    request!.RunFirstTurn();
            }
            catch (Exception error)
            {
                // Grain code reports failures through its tasks, so an exception here is a bug in the silo. The queue must keep running.
                Silo.Log.LogTurnFailed(Name, error);
            }

            // Reset the context. Otherwise, ambient values set outside an async method would leak into the next turn.
            ExecutionContext.Restore(CleanContext);
        }

        lock (QueueLock)
        {
            if (!HasWork())
            {
                _scheduled = false;
                return;
            }
        }

        Silo.Executor.ScheduleQueue(this, isYielding: true);
    }

    private bool HasWork() => !IsKilled && (_firstContinuation is not null || FindStartableRequest() is not null || CanStartLifecycleRequest());

    private bool CanStartLifecycleRequest() => _running.Count == 0 && HasLifecycleWork(_waiting.Count);

    /// <summary>Returns whether <see cref="CreateNextLifecycleRequest"/> would return a request. Called under the lock.</summary>
    private protected virtual bool HasLifecycleWork(int waiting) => false;

    private bool TryDequeueTurn(out RequestContinuation? continuation, out TurnRequest? request)
    {
        lock (QueueLock)
        {
            continuation = null;
            request = null;
            if (!IsKilled)
            {
                // Alternate between continuations and new requests so that neither starves.
                if (!_lastTurnWasContinuation)
                    continuation = DequeueContinuation();
                if (continuation is null)
                    request = DequeueStartableRequest();
                if (request is null)
                    continuation ??= DequeueContinuation();
                _lastTurnWasContinuation = continuation is not null;
            }

            if (continuation is null && request is null)
                _scheduled = false;
            return _scheduled;
        }
    }

    private RequestContinuation? DequeueContinuation()
    {
        var first = _firstContinuation;
        if (first is null)
            return null;
        _firstContinuation = first.Next;
        if (_firstContinuation is null)
            _lastContinuation = null;
        first.Next = null;
        return first;
    }

    private TurnRequest? DequeueStartableRequest()
    {
        TurnRequest? request;
        if (_running.Count == 0 && CreateNextLifecycleRequest(_waiting.Count) is { } lifecycle)
            (request, lifecycle.Queue) = (lifecycle, this);
        else if ((request = FindStartableRequest()) is not null)
            RemoveWaiting(request);
        else
            return null;
        request.Stage = RequestStage.Running;
        _running.Add(request);
        AdjustRunningCount(request, 1);
        return request;
    }

    /// <summary>
    /// Updates the counts of running requests. Requests that always interleave block no other request, so they are not counted.
    /// </summary>
    private void AdjustRunningCount(TurnRequest request, int delta)
    {
        if (request.IsAlwaysInterleave)
            return;
        if (request.IsReadOnly)
            _readOnlyRunning += delta;
        else
            _exclusiveRunning += delta;
    }

    private TurnRequest? FindStartableRequest()
    {
        var first = _waiting.First;
        if (first is null || CanStartRequest(first))
            return first;
        // As in Orleans, a later request may overtake a blocked one. Only always-interleave and read-only requests can do so.
        if (_overtakingCount > 0)
        {
            for (var request = first.Next; request is not null; request = request.Next)
            {
                if (CanStartRequest(request))
                    return request;
            }
        }

        return null;
    }
}
