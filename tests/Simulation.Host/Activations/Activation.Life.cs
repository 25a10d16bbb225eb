namespace Cavra.Actors.Simulation.Silos;

internal sealed partial class Activation
{
    internal override void Kill(Exception error)
    {
        base.Kill(error);
        foreach (var timer in DetachTimers())
            timer.StopWithoutCanceling();
        _deactivated?.TrySetResult();
    }

    private async Task ActivateAsync()
    {
        Instance = Class.CreateInstance(this);
        if (Class.OverridesOnActivate)
            await RunWithTimeoutAsync(Silo.Options.Collection.ActivationTimeout, Instance.OnActivateAsync);
    }

    /// <summary>
    /// Runs the action with a timeout. One deadline, which starts before the grain code does, cancels both the grain's token and the wait.
    /// </summary>
    private async Task RunWithTimeoutAsync(TimeSpan timeout, Func<CancellationToken, Task> action)
    {
        using var timeoutSource = new CancellationTokenSource(timeout, Silo.Time);
        try
        {
            await action(timeoutSource.Token).WaitAsync(timeoutSource.Token);
        }
        catch (OperationCanceledException exception) when (timeoutSource.IsCancellationRequested)
        {
            throw new TimeoutException($"{Name} took longer than {timeout.TotalSeconds:0.###} s.", exception);
        }
    }

    private void CompleteActivation(Task outcome)
    {
        if (outcome.IsCompletedSuccessfully)
        {
            lock (QueueLock)
                _stage = ActivationStage.Valid;
            return;
        }

        var error = TaskOutcomeExtensions.GetTaskException(outcome);
        List<TurnRequest> pending;
        lock (QueueLock)
        {
            _stage = ActivationStage.Ended;
            pending = DequeueAllWaiting();
            Silo.Directory.RemoveActivation(this);
        }

        Silo.Log.LogActivationFailed(Name, error);
        foreach (var timer in DetachTimers())
            timer.Dispose();
        foreach (var request in pending)
            request.Fail(error);
        ReleaseResources();
    }

    private async Task DeactivateAsync()
    {
        foreach (var timer in DetachTimers())
            timer.Dispose();
        if (Instance is null)
            return;
        if (Class.OverridesOnDeactivate)
            await RunWithTimeoutAsync(
                Silo.Options.Collection.DeactivationTimeout, token => Instance.OnDeactivateAsync(_deactivationReason!.Value, token));

        if (Instance is IAsyncDisposable asyncDisposable)
            await asyncDisposable.DisposeAsync();
        else
            (Instance as IDisposable)?.Dispose();
    }

    /// <summary>
    /// Completes the deactivation and forwards the queued calls, in order, to a new activation. The successor replaces this activation in
    /// the directory atomically, so no caller finds the entry missing.
    /// </summary>
    private void CompleteDeactivation(Task outcome)
    {
        if (!outcome.IsCompletedSuccessfully)
            Silo.Log.LogDeactivationFailed(Name, TaskOutcomeExtensions.GetTaskException(outcome));
        Activation? successor = null;
        var earliestSentAt = Silo.Time.GetTimestamp();
        List<TurnRequest> pending;
        lock (QueueLock)
        {
            _stage = ActivationStage.Ended;
            pending = DequeueAllWaiting();
            var forwarded = pending.FindAll(static r => r.CanForward && ++r.ForwardCount <= MaxForwards);
            if (forwarded.Count > 0)
            {
                successor = new Activation(Silo, Class, _id);
                earliestSentAt = forwarded.Where(static r => !r.IsInternal).Select(static r => r.SentAt).Append(earliestSentAt).Min();
                successor.AddInitialRequests(forwarded);
                Silo.Directory.ReplaceActivation(this, successor);
            }
            else
            {
                Silo.Directory.RemoveActivation(this);
            }
        }

        foreach (var request in pending)
        {
            if (request.Queue == this)
                request.Fail(new OrleansException($"{request.Describe()}: {Name} ended before it could run. {_deactivationReason}"));
        }

        ReleaseResources();
        if (successor is null)
            return;
        Silo.Timeouts.ScheduleCheck(successor, earliestSentAt);
        successor.EnsureScheduled();
    }

    private void ReleaseResources()
    {
        TaskCompletionSource? ended;
        lock (QueueLock)
            ended = _deactivated;
        Instance = null;
        _services?.Dispose();
        _services = null;
        ended?.TrySetResult();
    }

    private GrainTimer[] DetachTimers()
    {
        lock (QueueLock)
        {
            GrainTimer[] timers = _timers is null ? [] : [.. _timers];
            _timers = null;
            return timers;
        }
    }

    /// <summary>The request that activates or deactivates the grain.</summary>
    private sealed class LifecycleRequest(Activation activation, bool isActivation) : TurnRequest
    {
        internal override string Describe() => isActivation ? $"the activation of {activation.Name}" : $"the deactivation of {activation.Name}";

        // Only a crash fails this request early, and none of its code may run after a crash.
        internal override void Fail(Exception error)
        {
        }

        protected override Task InvokeAsync() => isActivation ? activation.ActivateAsync() : activation.DeactivateAsync();

        protected override void DeliverOutcome(Task outcome)
        {
            if (activation.IsKilled)
                return;
            if (isActivation)
                activation.CompleteActivation(outcome);
            else
                activation.CompleteDeactivation(outcome);
        }
    }
}
