using Cavra.Actors.Operations;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// Restarts the private PostgreSQL if it exits while Cavra is running. Retries indefinitely, backing off up to <see cref="MaxRetryDelay"/>.
/// </summary>
internal sealed class PostgresSupervisor : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly PostgresProcessController _control;
    private readonly Action<int> _onRestarted;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private Task _loop = Task.CompletedTask;
    private bool _hasLoggedRotationError;

    private PostgresSupervisor(PostgresProcessController control, Action<int> onRestarted, ILogger logger, TimeProvider time)
    {
        _control = control;
        _onRestarted = onRestarted;
        _logger = logger;
        _time = time;
    }

    internal static PostgresSupervisor StartSupervising(PostgresProcessController control, Action<int> onRestarted, ILogger logger, TimeProvider time)
    {
        var supervisor = new PostgresSupervisor(control, onRestarted, logger, time);
        supervisor._loop = supervisor.MonitorServerAsync(supervisor._stopSource.Token);
        return supervisor;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private async Task MonitorServerAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(CheckInterval, _time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (!_control.IsRunning) await RestartServerAsync(cancellationToken);
            RotateLogFileSafely();
        }
    }

    // Copying the log can fail on a full disk. That must not stop supervision.
    private void RotateLogFileSafely()
    {
        try
        {
            _control.RotateLogFileIfFull();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_hasLoggedRotationError) _logger.LogRotationFailed(e.Message);
            _hasLoggedRotationError = true;
        }
    }

    private async Task RestartServerAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            _logger.LogPostgresExited(_control.ProcessId, attempt);
            try
            {
                // The server may have been started manually with pg_ctl in the meantime. If so, adopt it.
                await _control.StartOrAdoptAsync(cancellationToken);
                _onRestarted(_control.ProcessId);
                return;
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                _logger.LogPostgresRestartFailed(e.Message);
            }
            await Task.Delay(RetryDelay.CalculateBackoff(attempt, InitialRetryDelay, MaxRetryDelay), _time, cancellationToken);
        }
    }
}
