namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// A reference-counted login to a jump host. When its last user leaves, it stays open until an idle timeout, or is canceled if it is still
/// connecting.
/// </summary>
internal sealed class JumpLogin : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _abandoned = new();
    private readonly TimeProvider _time;
    private ITimer? _idle;
    private int _users;
    private int _passages;
    private int _most = JumpHost.MostThrough;
    private bool _isEnded;
    private HostConnection? _standing;
    private Task? _ending;

    /// <summary>Starts logging in to the jump host.</summary>
    /// <param name="before">The previous login. This login waits for it, so that the server gets one attempt at a time.</param>
    internal JumpLogin(JumpLogin? before, JumpLogIn logIn, TimeProvider time)
    {
        _time = time;
        Connection = LogIn(before?.Connection, logIn);
    }

    /// <summary>Completes with the established connection, or with a closed one that holds the failure reason.</summary>
    internal Task<HostConnection> Connection { get; }

    internal bool IsOver => _isEnded || (Connection.IsCompleted && _standing is not { IsAlive: true });

    /// <summary>Adds a user to the login. Returns false if the login is at capacity or closed.</summary>
    internal bool TryEnter()
    {
        lock (_lock)
        {
            if (_isEnded || _users >= _most)
                return false;
            _users++;
            _idle?.Dispose();
            _idle = null;
            return true;
        }
    }

    internal void Leave()
    {
        lock (_lock)
        {
            if (--_users > 0 || _isEnded)
                return;
            if (Connection.IsCompleted)
            {
                _idle = _time.CreateTimer(_ => _ = EndIdle(), null, ConnectionPool.KeptFor, Timeout.InfiniteTimeSpan);
                return;
            }

            _isEnded = true;
        }

        _ = End();
    }

    /// <summary>Counts the tunnel as a user of this login until the tunnel closes.</summary>
    internal void Open(Passage passage)
    {
        lock (_lock)
            _users++;
        Interlocked.Increment(ref _passages);
        passage.OnEnd(() =>
        {
            Interlocked.Decrement(ref _passages);
            Leave();
        });
    }

    /// <summary>Lowers this login's capacity to its current tunnel count after the server rejected another tunnel.</summary>
    /// <returns>False if the login has no tunnels, in which case another login would not help.</returns>
    internal bool Close()
    {
        var passages = Volatile.Read(ref _passages);
        if (passages > 0)
            _most = passages;
        return passages > 0;
    }

    /// <summary>Closes the login, or cancels it if it is still connecting.</summary>
    internal Task End()
    {
        lock (_lock)
        {
            _isEnded = true;
            return _ending ??= EndConnection();
        }
    }

    public void Dispose()
    {
        _abandoned.Dispose();
        _idle?.Dispose();
    }

    private async Task EndConnection()
    {
        await Task.Yield();
        await _abandoned.CancelAsync();
        try
        {
            await (await Connection).End();
        }
        catch (Exception error) when (error is OperationCanceledException or Sandbox.SandboxException)
        {
            // The connection was never established.
        }

        Dispose();
    }

    private async Task EndIdle()
    {
        lock (_lock)
        {
            if (_users > 0 || _isEnded)
                return;
            _isEnded = true;
        }

        await End();
    }

    private async Task<HostConnection> LogIn(Task<HostConnection>? before, JumpLogIn logIn)
    {
        await Task.Yield();
        if (before is not null)
            await Task.WhenAny(before);
        return _standing = await logIn(_abandoned.Token);
    }
}
