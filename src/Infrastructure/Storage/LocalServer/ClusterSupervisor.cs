using Cavra.Actors.Operations;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// Restarts the private PostgreSQL if it exits while Cavra is running. Retries indefinitely, backing off up to <see cref="LongestPause"/>.
/// </summary>
internal sealed class ClusterSupervisor : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly PostmasterControl _control;
    private readonly Action<int> _restarted;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private Task _loop = Task.CompletedTask;
    private bool _isLogUnbounded;

    private ClusterSupervisor(PostmasterControl control, Action<int> restarted, ILogger logger, TimeProvider time)
    {
        _control = control;
        _restarted = restarted;
        _logger = logger;
        _time = time;
    }

    internal static ClusterSupervisor Start(PostmasterControl control, Action<int> restarted, ILogger logger, TimeProvider time)
    {
        var supervisor = new ClusterSupervisor(control, restarted, logger, time);
        supervisor._loop = supervisor.WatchAsync(supervisor._stop.Token);
        return supervisor;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        using var tick = new PeriodicTimer(LookInterval, _time);
        while (await tick.WaitForNextTickAsync(cancellationToken))
        {
            if (!_control.IsRunning) await RestartAsync(cancellationToken);
            BoundLogFile();
        }
    }

    // Copying the log can fail on a full disk. That must not stop supervision.
    private void BoundLogFile()
    {
        try
        {
            _control.BoundLogFile();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_isLogUnbounded) _logger.LogUnbounded(e.Message);
            _isLogUnbounded = true;
        }
    }

    private async Task RestartAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            _logger.Died(_control.ProcessId, attempt);
            try
            {
                // The server may have been started manually with pg_ctl in the meantime. If so, adopt it.
                await _control.StartOrAdoptAsync(cancellationToken);
                _restarted(_control.ProcessId);
                return;
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                _logger.RestartFailed(e.Message);
            }
            await Task.Delay(RetryDelay.Calculate(attempt, FirstPause, LongestPause), _time, cancellationToken);
        }
    }
}
