namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// A reference-counted login to a jump host. When its last user leaves, it stays open until an idle timeout, or is canceled if it is still
/// connecting.
/// </summary>
internal sealed class SharedJumpHostLogin : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _connectCts = new();
    private readonly TimeProvider _time;
    private ITimer? _idleTimer;
    private int _userCount;
    private int _tunnelCount;
    private int _maxUsers = JumpHostLoginPool.MaxTunnelsPerLogin;
    private bool _isClosed;
    private bool _shouldCloseWhenUnused;
    private SshHostConnection? _establishedConnection;
    private Task? _closeTask;

    /// <summary>Starts logging in to the jump host.</summary>
    /// <param name="previous">The previous login. This login waits for it, so that the server gets one attempt at a time.</param>
    internal SharedJumpHostLogin(SharedJumpHostLogin? previous, JumpHostLoginCallback logIn, TimeProvider time)
    {
        _time = time;
        StartedAt = time.GetTimestamp();
        Connection = LogInAfterPreviousAsync(previous?.Connection, logIn);
    }

    /// <summary>Completes with the established connection, or with a closed one that holds the failure reason.</summary>
    internal Task<SshHostConnection> Connection { get; }

    /// <summary>The timestamp at which the login began.</summary>
    internal long StartedAt { get; }

    internal bool IsClosed => _isClosed || (Connection.IsCompleted && _establishedConnection is not { IsAlive: true });

    /// <summary>Adds a user to the login. Returns false if the login is at capacity or closed.</summary>
    internal bool TryAcquire()
    {
        lock (_lock)
        {
            if (_isClosed || _userCount >= _maxUsers)
                return false;
            _userCount++;
            _idleTimer?.Dispose();
            _idleTimer = null;
            return true;
        }
    }

    internal void Release()
    {
        lock (_lock)
        {
            if (--_userCount > 0 || _isClosed)
                return;
            if (Connection.IsCompleted && !_shouldCloseWhenUnused)
            {
                _idleTimer = _time.CreateTimer(_ => _ = CloseIfIdleAsync(), null, SshConnectionPool.IdleTimeout, Timeout.InfiniteTimeSpan);
                return;
            }

            _isClosed = true;
        }

        _ = CloseLoginAsync();
    }

    /// <summary>Counts the tunnel as a user of this login until the tunnel closes.</summary>
    internal void AddTunnel(SshTunnel tunnel)
    {
        lock (_lock)
            _userCount++;
        Interlocked.Increment(ref _tunnelCount);
        tunnel.RegisterCloseCallback(() =>
        {
            Interlocked.Decrement(ref _tunnelCount);
            Release();
        });
    }

    /// <summary>Lowers this login's capacity to its current tunnel count after the server rejected another tunnel.</summary>
    /// <returns>False if the login has no tunnels, in which case another login would not help.</returns>
    internal bool TryCapAtCurrentTunnels()
    {
        var tunnelCount = Volatile.Read(ref _tunnelCount);
        if (tunnelCount > 0)
            _maxUsers = tunnelCount;
        return tunnelCount > 0;
    }

    /// <summary>Closes the login, or cancels it if it is still connecting.</summary>
    internal Task CloseLoginAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            return _closeTask ??= CloseConnectionAsync();
        }
    }

    /// <summary>Closes the login now if it has no users, and otherwise as soon as its last user leaves.</summary>
    internal Task CloseWhenUnusedAsync()
    {
        lock (_lock)
            _shouldCloseWhenUnused = true;
        return CloseIfIdleAsync();
    }

    public void Dispose()
    {
        _connectCts.Dispose();
        _idleTimer?.Dispose();
    }

    private async Task CloseConnectionAsync()
    {
        await Task.Yield();
        await _connectCts.CancelAsync();
        try
        {
            await (await Connection).CloseAsync();
        }
        catch (Exception error) when (error is OperationCanceledException or Sandbox.SandboxException)
        {
            // The connection was never established.
        }

        Dispose();
    }

    private async Task CloseIfIdleAsync()
    {
        lock (_lock)
        {
            if (_userCount > 0 || _isClosed)
                return;
            _isClosed = true;
        }

        await CloseLoginAsync();
    }

    private async Task<SshHostConnection> LogInAfterPreviousAsync(Task<SshHostConnection>? previous, JumpHostLoginCallback logIn)
    {
        await Task.Yield();
        if (previous is not null)
            await Task.WhenAny(previous);
        return _establishedConnection = await logIn(_connectCts.Token);
    }
}
