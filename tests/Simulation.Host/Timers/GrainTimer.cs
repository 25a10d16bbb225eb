namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// A grain timer. Each tick is a request in the activation's queue. The period is measured from the end of one tick to the start of the
/// next.
/// </summary>
internal sealed class GrainTimer : IGrainTimer
{
    private readonly Lock _lock = new();
    private readonly Activation _activation;
    private readonly Func<CancellationToken, Task> _callback;
    private readonly GrainTimerCreationOptions _options;
    private readonly CancellationTokenSource _cancellation = new();
    private readonly ITimer _timer;
    private TimeSpan _period;
    private bool _ticking;
    private bool _changed;
    private bool _missed;
    private bool _disposed;

    internal GrainTimer(Activation activation, Func<CancellationToken, Task> callback, GrainTimerCreationOptions options)
    {
        ValidateDueTimeAndPeriod(options.DueTime, options.Period);
        _activation = activation;
        _callback = callback;
        _options = options;
        _period = options.Period;
        _timer = NonCapturingTimerFactory.CreateStoppedTimer(activation.Silo.Time, static self => ((GrainTimer)self!).EnqueueTick(), this);
    }

    internal void Start() => _timer.Change(_options.DueTime, Timeout.InfiniteTimeSpan);

    /// <summary>Stops the timer without canceling the callback's token, because no grain code may run after a crash.</summary>
    internal void StopWithoutCanceling()
    {
        lock (_lock)
            _disposed = true;
        _timer.Dispose();
    }

    public void Change(TimeSpan dueTime, TimeSpan period)
    {
        ValidateDueTimeAndPeriod(dueTime, period);
        lock (_lock)
        {
            if (_disposed)
                return;
            _period = period;
            _changed = true;
            _timer.Change(dueTime, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed)
                return;
            _disposed = true;
        }

        _timer.Dispose();
        _cancellation.Cancel();
        _activation.RemoveTimer(this);
    }

    private static void ValidateDueTimeAndPeriod(TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime < TimeSpan.Zero && dueTime != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(nameof(dueTime), dueTime, "The due time must not be negative.");
        if (period < TimeSpan.Zero && period != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(nameof(period), period, "The period must not be negative.");
    }

    private void EnqueueTick()
    {
        lock (_lock)
        {
            if (_disposed || _activation.Silo.Stage != VirtualSiloStage.Running)
                return;
            if (_ticking)
            {
                // The timer was changed during a tick and became due before that tick ended. The next tick follows immediately.
                _missed = true;
                return;
            }

            _ticking = true;
            _changed = false;
        }

        if (!_activation.TryAcceptRequest(new TimerTickRequest(this)))
            Dispose();
    }

    private void OnTickCompleted()
    {
        lock (_lock)
        {
            _ticking = false;
            if (_disposed)
                return;
            if (_missed)
                _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            else if (!_changed && _period != Timeout.InfiniteTimeSpan)
                _timer.Change(_period, Timeout.InfiniteTimeSpan);
            _missed = false;
        }
    }

    private sealed class TimerTickRequest(GrainTimer timer) : TurnRequest
    {
        internal override CallFlags Flags => timer._options.Interleave ? CallFlags.AlwaysInterleave : CallFlags.None;

        internal override bool ResetsIdleTime => timer._options.KeepAlive;

        internal override string Describe() => $"a timer of {timer._activation.Name}";

        internal override void Fail(Exception error) => timer.Dispose();

        protected override Task InvokeAsync() =>
            timer._cancellation.IsCancellationRequested ? Task.CompletedTask : timer._callback(timer._cancellation.Token);

        protected override void DeliverOutcome(Task outcome)
        {
            if (outcome.Exception is { } error && !timer._cancellation.IsCancellationRequested)
                timer._activation.Silo.Log.LogTimerFailed(timer._activation.Name, error.InnerException!);
            timer.OnTickCompleted();
        }
    }
}
