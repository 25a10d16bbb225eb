namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Rewrites <c>dev.json</c> before its tokens expire. The tokens are valid for one day, but an instance can run for weeks.</summary>
internal sealed class DevFileRenewal : IAsyncDisposable
{
    private static readonly TimeSpan Age = TimeSpan.FromHours(12);

    // Check frequently, because a laptop that sleeps for more than a day wakes up with expired tokens.
    private static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);
    private readonly Action _write;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private DateTimeOffset _written;

    private DevFileRenewal(Action write, TimeProvider time)
    {
        (_write, _time, _written) = (write, time, time.GetUtcNow());
        _timer = time.CreateTimer(static self => ((DevFileRenewal)self!).Look(), this, LookInterval, LookInterval);
    }

    /// <summary>Starts the timer. The file is assumed to have just been written.</summary>
    public static DevFileRenewal Start(Action write, TimeProvider time) => new(write, time);

    /// <summary>Stops the timer and waits for any write in progress.</summary>
    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Look()
    {
        var now = _time.GetUtcNow();
        if (now - _written < Age) return;
        try
        {
            _write();
            _written = now;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk may be full. Retry at the next check; the current tokens are valid for another 12 hours.
        }
    }
}
