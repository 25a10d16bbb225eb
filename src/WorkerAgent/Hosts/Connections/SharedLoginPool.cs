using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Keeps SSH logins open between the commands of an investigation (docs/adr/0039). An idle login is closed when the lease that it was made
/// with expires, or when the server stops confirming it in heartbeat responses. A login serves one command at a time.
/// </summary>
internal sealed class SharedLoginPool(TimeProvider time, int maxIdleLogins = SharedLoginReport.MaxPerWorker) : IAsyncDisposable
{
    /// <summary>The interval between heartbeats while the pool holds a login.</summary>
    internal static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(2);

    /// <summary>How long an idle login stays open while the server is unreachable.</summary>
    internal static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    // Ordered from least to most recently used.
    private readonly List<IdleLogin> _idleLogins = [];
    private TaskCompletionSource _loginAdded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _lastLoginId;
    private bool _isDisposed;

    /// <summary>Wraps a new connection, which enters the pool when its first command returns it.</summary>
    /// <param name="identity">A keyed hash of the login's private keys, settings and resolved addresses.</param>
    /// <param name="startedAt">The timestamp from which the login's lifetime is measured.</param>
    internal SharedLogin CreateLogin(SharedLoginRequest request, string identity, SshHostConnection connection, long startedAt) => new(
        request.Key, identity, connection, new(Interlocked.Increment(ref _lastLoginId), request.Host, request.HostDigest, request.Tokens),
        request.Grant.Session, time.GetTimestamp(), startedAt, GetLifetime(request.Grant));

    /// <summary>Describes a login for the evidence of a later command. It gives an age, because the worker's clock may be wrong.</summary>
    internal ReusedLogin DescribeReuse(SharedLogin login) => new(login.OpenedBy, (long)time.GetElapsedTime(login.OpenedAt).TotalMilliseconds);

    /// <summary>Returns whether a login whose lifetime is measured from the given timestamp can still be shared.</summary>
    internal bool HasRemainingLifetime(LoginSharingGrant grant, long startedAt) => time.GetElapsedTime(startedAt) < GetLifetime(grant);

    /// <summary>Removes and returns the idle login for a request, or returns null if there is no usable one.</summary>
    internal SharedLogin? TakeLogin(SharedLoginRequest request, string identity)
    {
        if (RemoveLogins(idle => idle.Login.Key == request.Key) is not [var login])
            return null;
        if (login.Identity == identity && GetRemainingLifetime(login) > TimeSpan.Zero)
            return login;
        // The key's value in Vault or the host's IP address has changed, or the expiry timer is late.
        _ = login.Connection.CloseAsync();
        return null;
    }

    /// <summary>Keeps a login after its command has finished, or closes it if it cannot be used again.</summary>
    internal void ReturnLogin(SharedLogin login)
    {
        List<SharedLogin> unwanted = [login];
        lock (_lock)
        {
            if (!_isDisposed && login.Connection.IsAlive && GetRemainingLifetime(login) > TimeSpan.Zero
                && !_idleLogins.Exists(idle => idle.Login.Key == login.Key))
            {
                var oldest = _idleLogins.Count >= maxIdleLogins ? _idleLogins[0] : null;
                unwanted = RemoveLogins(idle => ReferenceEquals(idle, oldest));
                var timer = time.CreateTimer(
                    state => _ = CloseLoginsAsync(idle => idle.Login.Report.LoginId == login.Report.LoginId),
                    null, GetCloseDelay(login), Timeout.InfiniteTimeSpan);
                _idleLogins.Add(new(login, timer));
                _loginAdded.TrySetResult();
            }
        }

        unwanted.ForEach(closing => _ = closing.Connection.CloseAsync());
    }

    /// <summary>Returns the idle logins for a heartbeat, or a default array if there are none.</summary>
    internal ImmutableArray<SharedLoginReport> CreateReports()
    {
        lock (_lock)
            return _idleLogins.Count == 0 ? default : [.. _idleLogins.Select(idle => idle.Login.Report)];
    }

    /// <summary>Keeps the reported logins that the server confirmed, and closes the other reported logins.</summary>
    internal Task ApplyConfirmationsAsync(ImmutableArray<SharedLoginReport> reported, ImmutableArray<int> confirmed)
    {
        if (reported.IsDefaultOrEmpty)
            return Task.CompletedTask;
        HashSet<int> kept = confirmed.IsDefault ? [] : [.. confirmed];
        lock (_lock)
        {
            foreach (var idle in _idleLogins.Where(idle => kept.Contains(idle.Login.Report.LoginId)))
                idle.CloseTimer.Change(GetCloseDelay(idle.Login), Timeout.InfiniteTimeSpan);
        }

        var rejected = reported.Select(report => report.LoginId).Except(kept).ToHashSet();
        return CloseLoginsAsync(idle => rejected.Contains(idle.Login.Report.LoginId));
    }

    /// <summary>Completes <see cref="ConfirmationInterval"/> after the pool is found to hold a login.</summary>
    internal async Task WaitUntilConfirmationIsDueAsync(CancellationToken cancellationToken)
    {
        Task loginAdded;
        lock (_lock)
        {
            if (_idleLogins.Count == 0 && _loginAdded.Task.IsCompleted)
                _loginAdded = new(TaskCreationOptions.RunContinuationsAsynchronously);
            loginAdded = _loginAdded.Task;
        }

        await loginAdded.WaitAsync(cancellationToken);
        await Task.Delay(ConfirmationInterval, time, cancellationToken);
    }

    /// <summary>Closes the idle logins that were made with any of the given sharing tokens.</summary>
    internal Task CloseLoginsForTokensAsync(IReadOnlyCollection<string> tokens) =>
        CloseLoginsAsync(idle => idle.Login.Report.SharingTokens.Any(tokens.Contains));

    /// <summary>Closes all idle logins. Logins that are in use are closed when they are returned.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        await CloseLoginsAsync(_ => true);
    }

    private Task CloseLoginsAsync(Predicate<IdleLogin> isMatch) => Task.WhenAll(RemoveLogins(isMatch).Select(login => login.Connection.CloseAsync()));

    private List<SharedLogin> RemoveLogins(Predicate<IdleLogin> isMatch)
    {
        lock (_lock)
        {
            var removed = _idleLogins.FindAll(isMatch);
            _idleLogins.RemoveAll(isMatch);
            removed.ForEach(idle => idle.CloseTimer.Dispose());
            return removed.ConvertAll(idle => idle.Login);
        }
    }

    private static TimeSpan GetLifetime(LoginSharingGrant grant) =>
        grant.Lifetime < SharedLoginReport.MaxLifetime ? grant.Lifetime : SharedLoginReport.MaxLifetime;

    private TimeSpan GetRemainingLifetime(SharedLogin login) => login.Lifetime - time.GetElapsedTime(login.StartedAt);

    private TimeSpan GetCloseDelay(SharedLogin login) =>
        TimeSpan.FromTicks(Math.Clamp(GetRemainingLifetime(login).Ticks, 0, ConfirmationTimeout.Ticks));

    private sealed record IdleLogin(SharedLogin Login, ITimer CloseTimer);
}

/// <summary>An SSH login that the commands of one investigation use in turn.</summary>
/// <param name="OpenedBy">The run that logged in.</param>
/// <param name="OpenedAt">The timestamp of the login.</param>
/// <param name="StartedAt">The timestamp from which <paramref name="Lifetime"/> is measured.</param>
internal sealed record SharedLogin(
    string Key, string Identity, SshHostConnection Connection, SharedLoginReport Report, SessionId OpenedBy, long OpenedAt, long StartedAt,
    TimeSpan Lifetime)
{
    internal SpareShell Spare { get; } = new(Connection);
}
