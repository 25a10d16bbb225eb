namespace Cavra.Actors.Grains.Workers;

/// <summary>One grain timer that is set to the worker's earliest deadline. Hot paths only compare the current time with that deadline.</summary>
internal sealed class WorkerDeadlineTimer
{
    private readonly WorkerGrainServices _services;
    private readonly Action<DateTimeOffset> _onDue;
    private readonly IGrainTimer _timer;
    private DateTimeOffset? _dueAt;

    public WorkerDeadlineTimer(Grain grain, WorkerGrainServices services, Action<DateTimeOffset> onDue)
    {
        _services = services;
        _onDue = onDue;
        _timer = grain.RegisterGrainTimer(
            static (self, _) => self.OnTickAsync(),
            this,
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true });
    }

    /// <summary>Processes any deadline that has passed and returns the current time.</summary>
    public DateTimeOffset AdvanceToCurrentTime()
    {
        var now = _services.Now;
        if (_dueAt <= now) Fire(now);
        return now;
    }

    /// <summary>Replaces the deadline. Null means that there is none.</summary>
    public void Reset(DateTimeOffset? due)
    {
        _dueAt = null;
        SetIfEarlier(due);
    }

    public void SetIfEarlier(DateTimeOffset? due)
    {
        if (due is null || _dueAt <= due) return;
        _dueAt = due;
        var delay = due.Value - _services.Now;
        _timer.Change(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private Task OnTickAsync()
    {
        Fire(_services.Now);
        return Task.CompletedTask;
    }

    private void Fire(DateTimeOffset now)
    {
        _dueAt = null;
        _onDue(now);
    }
}
