using Cavra.Actors.Testing;

namespace Cavra.Actors.Simulation.Silos.Tests.Activations;

internal interface ILifeGrain : IGrainWithStringKey
{
    Task<int> Instance();

    Task Leave();

    Task LeaveAndWait(string barrier);

    Task Mark(string mark);

    Task Delay(TimeSpan time);
}

internal sealed class LifeGrain(GrainTestProbe probe) : Grain, ILifeGrain
{
    private static int _instances;

    private readonly int _instance = Interlocked.Increment(ref _instances);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        probe.AddMark("activated");
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        probe.AddMark($"deactivated {reason.ReasonCode}");
        return Task.CompletedTask;
    }

    public Task<int> Instance() => Task.FromResult(_instance);

    public Task Leave()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public async Task LeaveAndWait(string barrier)
    {
        DeactivateOnIdle();
        await probe.GetBarrier(barrier).ArriveAndWaitAsync();
        probe.AddMark("left");
    }

    public Task Mark(string mark)
    {
        probe.AddMark(mark);
        return Task.CompletedTask;
    }

    public Task Delay(TimeSpan time)
    {
        DelayDeactivation(time);
        return Task.CompletedTask;
    }
}

internal interface IFailingGrain : IGrainWithStringKey
{
    Task<string> Ask();

    Task Wait(string barrier);

    Task LeaveAndWait(string barrier);
}

/// <summary>A grain whose activation fails a configured number of times.</summary>
internal sealed class FailingGrain(GrainTestProbe probe, FailureCountdown failures) : Grain, IFailingGrain
{
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        probe.AddMark("activating");
        await probe.GetBarrier("activation").ArriveAndWaitAsync();
        if (failures.TryConsumeFailure())
            throw new FormatException("cannot activate");
    }

    public Task<string> Ask() => Task.FromResult("answer");

    public async Task Wait(string barrier) => await probe.GetBarrier(barrier).ArriveAndWaitAsync();

    public async Task LeaveAndWait(string barrier)
    {
        DeactivateOnIdle();
        await probe.GetBarrier(barrier).ArriveAndWaitAsync();
    }
}

internal interface IHangingGrain : IGrainWithStringKey
{
    Task Ask();
}

/// <summary>A grain whose activation never completes. It advances the clock to the activation timeout before it first yields.</summary>
internal sealed class HangingGrain(TimeProvider clock) : Grain, IHangingGrain
{
    public static readonly TimeSpan ActivationTimeout = TimeSpan.FromSeconds(5);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        ((ManualTimeProvider)clock).Advance(ActivationTimeout);
        return new TaskCompletionSource().Task;
    }

    public Task Ask() => Task.CompletedTask;
}

internal sealed class FailureCountdown(int count)
{
    private int _remaining = count;

    public bool TryConsumeFailure() => Interlocked.Decrement(ref _remaining) >= 0;
}

internal interface IReflexGrain : IGrainWithStringKey
{
    Task Call();
}

/// <summary>A grain that deactivates itself on every activation.</summary>
internal sealed class ReflexGrain : Grain, IReflexGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task Call() => Task.CompletedTask;
}

internal interface IStillbornGrain : IGrainWithStringKey
{
    Task Call();
}

internal sealed class StillbornGrain : Grain, IStillbornGrain
{
    public StillbornGrain() => throw new FormatException("cannot be made");

    public Task Call() => Task.CompletedTask;
}
