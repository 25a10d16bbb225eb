namespace Cavra.Actors.Simulation.Silos;

internal abstract partial class TurnQueue
{
    private protected bool IsIdle => _running.Count == 0 && _waiting.Count == 0;

    internal int RunningCount => _running.Count;

    internal int WaitingCount => _waiting.Count;

    /// <summary>Returns a task that completes when no request is running or waiting.</summary>
    internal Task WaitUntilIdleAsync()
    {
        lock (QueueLock)
        {
            if (IsKilled || IsIdle)
                return Task.CompletedTask;
            _idleSignal ??= new TaskCompletionSource();
            return _idleSignal.Task;
        }
    }

    /// <summary>
    /// Fails the waiting and running requests that are past their deadline. Returns the next deadline, or null if there is none.
    /// </summary>
    internal long? ExpireOverdueRequests(long now, long timeout)
    {
        List<(TurnRequest Request, string Text)>? expired = null;
        long? next = null;
        lock (QueueLock)
        {
            CollectOverdue(_waiting.First);
            CollectOverdue(_running.First);
            if (expired is not null)
            {
                foreach (var (request, _) in expired)
                {
                    request.TimedOut = true;
                    if (request.Stage == RequestStage.Waiting)
                        RemoveWaiting(request);
                }
            }

            _timeoutCheckScheduled = next is not null;
        }

        foreach (var (request, text) in expired ?? [])
            request.Fail(new TimeoutException(text));
        return next;

        void CollectOverdue(TurnRequest? first)
        {
            for (var request = first; request is not null; request = request.Next)
            {
                if (request.IsInternal || request.TimedOut)
                    continue;
                var due = request.SentAt + timeout;
                if (due <= now)
                    (expired ??= []).Add((request, CallChainInspector.DescribeTimeout(request, this, Silo.Options.CallTimeout)));
                else if (next is null || due < next)
                    next = due;
            }
        }
    }

    internal TurnRequest? FirstRunning => _running.First;

    /// <summary>
    /// Stops the queue immediately. No further turn runs, and all running and waiting requests fail with <paramref name="error"/>.
    /// </summary>
    internal virtual void Kill(Exception error)
    {
        List<TurnRequest> pending;
        TaskCompletionSource? idleSignal;
        lock (QueueLock)
        {
            if (IsKilled)
                return;
            IsKilled = true;
            _firstContinuation = _lastContinuation = null;
            pending = _running.RemoveAll();
            pending.AddRange(_waiting.RemoveAll());
            (idleSignal, _idleSignal) = (_idleSignal, null);
        }

        foreach (var request in pending)
            request.Fail(error);
        idleSignal?.TrySetResult();
    }

    /// <summary>Removes and returns all waiting requests, in order. Called under the lock.</summary>
    private protected List<TurnRequest> DequeueAllWaiting()
    {
        _overtakingCount = 0;
        return _waiting.RemoveAll();
    }

    /// <summary>Adds the initial requests. Call this before the queue is visible to other threads.</summary>
    private protected void AddInitialRequests(List<TurnRequest> requests)
    {
        foreach (var request in requests)
            AddWaiting(request);
        _timeoutCheckScheduled = true;
    }
}
