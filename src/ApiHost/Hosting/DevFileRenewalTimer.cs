namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Rewrites <c>dev.json</c> before its tokens expire. The tokens are valid for one day, but an instance can run for weeks.</summary>
internal sealed class DevFileRenewalTimer : IAsyncDisposable
{
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(12);

    // Check frequently, because a laptop that sleeps for more than a day wakes up with expired tokens.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private readonly Action _writeFile;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private DateTimeOffset _lastWrittenAt;

    private DevFileRenewalTimer(Action writeFile, TimeProvider time)
    {
        (_writeFile, _time, _lastWrittenAt) = (writeFile, time, time.GetUtcNow());
        _timer = time.CreateTimer(static self => ((DevFileRenewalTimer)self!).RenewIfDue(), this, CheckInterval, CheckInterval);
    }

    /// <summary>Starts the timer. The file is assumed to have just been written.</summary>
    public static DevFileRenewalTimer Start(Action writeFile, TimeProvider time) => new(writeFile, time);

    /// <summary>Stops the timer and waits for any write in progress.</summary>
    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void RenewIfDue()
    {
        var now = _time.GetUtcNow();
        if (now - _lastWrittenAt < RenewalInterval) return;
        try
        {
            _writeFile();
            _lastWrittenAt = now;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk may be full. Retry at the next check; the current tokens are valid for another 12 hours.
        }
    }
}
