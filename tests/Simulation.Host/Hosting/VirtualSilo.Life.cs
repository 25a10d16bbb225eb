namespace Cavra.Actors.Simulation.Silos;

public sealed partial class VirtualSilo
{
    /// <summary>
    /// Starts accepting calls, collecting idle activations and firing due reminders, including reminders that were missed while no silo was
    /// running.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (_stage != VirtualSiloStage.Created)
            throw new InvalidOperationException($"The grain host is {_stage} and cannot start.");
        _stage = VirtualSiloStage.Running;
        _collectionTimer = NonCapturingTimerFactory.CreateStoppedTimer(Time, static self => ((VirtualSilo)self!).CollectIdle(), this);
        ScheduleIdleCollection();
        await Reminders.StartAsync();
        Log.LogStarted(Options.GetGrainTypes().Count());
    }

    /// <summary>
    /// Rejects new external calls, waits for running and queued calls, and then deactivates every grain with
    /// <see cref="DeactivationReasonCode.ShuttingDown"/>. Work that has not finished when <see cref="VirtualSiloOptions.ShutdownTimeout"/>
    /// elapses or <paramref name="cancellationToken"/> is canceled is abandoned, and its callers get a
    /// <see cref="GrainHostUnavailableException"/>.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (_stage != VirtualSiloStage.Running)
            return;
        _stage = VirtualSiloStage.Draining;
        await StopTimersAsync();
        using var deadline = new CancellationTokenSource(Options.ShutdownTimeout, Time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            await DrainCallsAsync(linkedSource.Token);
            await DeactivateAllAsync(linkedSource.Token);
        }
        catch (OperationCanceledException)
        {
            // The remaining activations are abandoned below.
        }

        _stage = VirtualSiloStage.Stopped;
        var remaining = Directory.GetActivations();
        AbandonActivations(remaining, new GrainHostUnavailableException("The grain host stopped before the call ended; whether it takes effect is not known."));
        Log.LogStopped(remaining.Count);
    }

    /// <summary>
    /// Simulates a killed process: no grain is deactivated, no further turn runs and nothing is written. External callers get a
    /// <see cref="GrainHostUnavailableException"/>. Turns that are running on other threads stop at their next await.
    /// </summary>
    public void Crash()
    {
        _stage = VirtualSiloStage.Crashed;
        _collectionTimer?.Dispose();
        Reminders.StopImmediately();
        AbandonActivations(Directory.GetActivations(), new GrainHostUnavailableException("The grain host crashed; whether the call took effect is not known."));
    }

    /// <summary>Deactivates every grain after its running calls. Queued calls go to the next activation.</summary>
    public void ReloadGrains()
    {
        foreach (var activation in Directory.GetActivations())
            activation.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "The grains reload."), drainFirst: false);
    }

    /// <summary>Waits for running and queued calls and timer ticks. Unlike a call, this does not count as activity of a grain.</summary>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken) => DrainCallsAsync(cancellationToken);

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await StopAsync(new CancellationToken(canceled: true));
        _collectionTimer?.Dispose();
        Timeouts.Dispose();
    }

    private async Task StopTimersAsync()
    {
        _collectionTimer?.Dispose();
        await Reminders.StopAsync();
    }

    private async Task DrainCallsAsync(CancellationToken deadline)
    {
        bool busy;
        do
        {
            busy = false;
            foreach (var activation in Directory.GetActivations())
            {
                var idleTask = activation.WaitUntilIdleAsync();
                if (idleTask.IsCompleted)
                    continue;
                busy = true;
                await idleTask.WaitAsync(deadline);
            }
        }
        while (busy);
    }

    // A deactivation may call other grains and reactivate them. The next iteration deactivates those grains.
    private async Task DeactivateAllAsync(CancellationToken deadline)
    {
        while (Directory.GetActivations() is { Count: > 0 } activations)
        {
            foreach (var activation in activations)
                activation.Deactivate(new DeactivationReason(DeactivationReasonCode.ShuttingDown, "The grain host stops."), drainFirst: true);
            await Task.WhenAll(activations.ConvertAll(static a => a.Deactivated)).WaitAsync(deadline);
        }
    }

    private void AbandonActivations(List<Activation> activations, GrainHostUnavailableException error)
    {
        Observers.KillAllQueues(error);
        foreach (var activation in activations)
        {
            activation.Kill(error);
            Directory.RemoveActivation(activation);
        }

        Timeouts.Dispose();
    }

    private void CollectIdle()
    {
        if (_stage != VirtualSiloStage.Running)
            return;
        Directory.CollectIdleActivations(Time.GetTimestamp());
        ScheduleIdleCollection();
    }

    private void ScheduleIdleCollection() => _collectionTimer!.Change(Options.Collection.CollectionQuantum, Timeout.InfiniteTimeSpan);
}
