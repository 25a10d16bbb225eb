namespace Cavra.Actors.Simulation.Silos;

internal sealed partial class Activation
{
    internal override void Kill(Exception error)
    {
        base.Kill(error);
        foreach (var timer in TakeTimers())
            timer.Abandon();
        _ended?.TrySetResult();
    }

    private async Task ActivateAsync()
    {
        Instance = Class.Create(this);
        if (Class.HasActivate)
            await Within(Host.Options.Collection.ActivationTimeout, Instance.OnActivateAsync);
    }

    /// <summary>
    /// Runs the action with a timeout. One deadline, which starts before the grain code does, cancels both the grain's token and the wait.
    /// </summary>
    private async Task Within(TimeSpan limit, Func<CancellationToken, Task> run)
    {
        using var expired = new CancellationTokenSource(limit, Host.Time);
        try
        {
            await run(expired.Token).WaitAsync(expired.Token);
        }
        catch (OperationCanceledException late) when (expired.IsCancellationRequested)
        {
            throw new TimeoutException($"{Name} took longer than {limit.TotalSeconds:0.###} s.", late);
        }
    }

    private void Activated(Task outcome)
    {
        if (outcome.IsCompletedSuccessfully)
        {
            lock (Gate)
                _life = ActivationLife.Valid;
            return;
        }

        var error = Outcomes.ErrorOf(outcome);
        List<Request> pending;
        lock (Gate)
        {
            _life = ActivationLife.Ended;
            pending = TakeWaiting();
            Host.Directory.Remove(this);
        }

        Host.Log.ActivationFailed(Name, error);
        foreach (var timer in TakeTimers())
            timer.Dispose();
        foreach (var request in pending)
            request.Fail(error);
        Release();
    }

    private async Task DeactivateAsync()
    {
        foreach (var timer in TakeTimers())
            timer.Dispose();
        if (Instance is null)
            return;
        if (Class.HasDeactivate)
            await Within(Host.Options.Collection.DeactivationTimeout, expired => Instance.OnDeactivateAsync(_ending!.Value, expired));

        if (Instance is IAsyncDisposable later)
            await later.DisposeAsync();
        else
            (Instance as IDisposable)?.Dispose();
    }

    /// <summary>
    /// Completes the deactivation and forwards the queued calls, in order, to a new activation. The successor replaces this activation in
    /// the directory atomically, so no caller finds the entry missing.
    /// </summary>
    private void Ended(Task outcome)
    {
        if (!outcome.IsCompletedSuccessfully)
            Host.Log.DeactivationFailed(Name, Outcomes.ErrorOf(outcome));
        Activation? successor = null;
        var firstSent = Host.Time.GetTimestamp();
        List<Request> pending;
        lock (Gate)
        {
            _life = ActivationLife.Ended;
            pending = TakeWaiting();
            var forwarded = pending.FindAll(static r => r.MayForward && ++r.Forwards <= MostForwards);
            if (forwarded.Count > 0)
            {
                successor = new Activation(Host, Class, _id);
                firstSent = forwarded.Where(static r => !r.IsInternal).Select(static r => r.SentAt).Append(firstSent).Min();
                successor.Seed(forwarded);
                Host.Directory.Replace(this, successor);
            }
            else
            {
                Host.Directory.Remove(this);
            }
        }

        foreach (var request in pending)
        {
            if (request.Queue == this)
                request.Fail(new OrleansException($"{request.Describe()}: {Name} ended before it could run. {_ending}"));
        }

        Release();
        if (successor is null)
            return;
        Host.Timeouts.Watch(successor, firstSent);
        successor.Nudge();
    }

    private void Release()
    {
        TaskCompletionSource? ended;
        lock (Gate)
            ended = _ended;
        Instance = null;
        _services?.Dispose();
        _services = null;
        ended?.TrySetResult();
    }

    private GrainTimer[] TakeTimers()
    {
        lock (Gate)
        {
            GrainTimer[] timers = _timers is null ? [] : [.. _timers];
            _timers = null;
            return timers;
        }
    }

    /// <summary>The request that activates or deactivates the grain.</summary>
    private sealed class Lifecycle(Activation activation, bool begins) : Request
    {
        internal override string Describe() => begins ? $"the activation of {activation.Name}" : $"the deactivation of {activation.Name}";

        // Only a crash fails this request early, and none of its code may run after a crash.
        internal override void Fail(Exception error)
        {
        }

        protected override Task Invoke() => begins ? activation.ActivateAsync() : activation.DeactivateAsync();

        protected override void Settle(Task outcome)
        {
            if (activation.Killed)
                return;
            if (begins)
                activation.Activated(outcome);
            else
                activation.Ended(outcome);
        }
    }
}
