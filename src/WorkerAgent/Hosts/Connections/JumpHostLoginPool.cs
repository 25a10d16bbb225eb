using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>Logs in to a jump host.</summary>
/// <returns>The open connection, or a closed one that holds the failure reason.</returns>
internal delegate Task<SshHostConnection> JumpHostLoginCallback(CancellationToken cancellationToken);

/// <summary>
/// Pools one session's logins to one jump host. All tunnels through the jump host share a login. Additional logins are opened, one at a
/// time, only when the existing ones accept no more tunnels.
/// </summary>
internal sealed class JumpHostLoginPool(TimeProvider time)
{
    /// <summary>The maximum number of tunnels per login. sshd has no such limit; its <c>MaxSessions</c> counts only commands.</summary>
    internal const int MaxTunnelsPerLogin = 128;

    /// <summary>The error that a server returns when a login has no capacity for another tunnel. A different login may still work.</summary>
    private const string ResourceShortageError = "resource shortage";

    private const int MaxLogins = 8;
    private readonly Lock _lock = new();
    private readonly List<SharedJumpHostLogin> _logins = [];

    /// <summary>Whether a tunnel through this jump host may carry a login that outlives the session.</summary>
    internal bool CarriesSharedLogins { get; set; }

    /// <summary>Acquires a shared login, and opens a new one if none has capacity.</summary>
    /// <returns>The login. The caller must release it even if its connection failed.</returns>
    internal async Task<SharedJumpHostLogin> AcquireLoginAsync(JumpHostLoginCallback logIn, CancellationToken cancellationToken)
    {
        SharedJumpHostLogin? login;
        lock (_lock)
        {
            _logins.RemoveAll(candidate => candidate.IsClosed);
            login = _logins.Find(candidate => candidate.TryAcquire());
            if (login is null)
            {
                _logins.Add(login = new SharedJumpHostLogin(_logins.LastOrDefault(), logIn, time));
                login.TryAcquire();
            }
        }

        try
        {
            await login.Connection.WaitAsync(cancellationToken);
            return login;
        }
        catch
        {
            login.Release();
            throw;
        }
    }

    /// <summary>Opens a tunnel from the jump host to the given address.</summary>
    /// <exception cref="IOException">The jump host cannot or is not allowed to connect, or the login is closed.</exception>
    internal async Task<IProxyConnection> OpenTunnelAsync(JumpHostLoginCallback logIn, string address, int port, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var login = await AcquireLoginAsync(logIn, cancellationToken);
            try
            {
                var (tunnel, refusal) = await (await login.Connection).OpenTunnelAsync(address, port, cancellationToken);
                if (tunnel is not null)
                {
                    login.AddTunnel(tunnel);
                    return tunnel;
                }

                if (attempt == MaxLogins || !refusal.Contains(ResourceShortageError, StringComparison.Ordinal) || !login.TryCapAtCurrentTunnels())
                    throw new IOException(refusal);
            }
            finally
            {
                login.Release();
            }
        }
    }

    /// <summary>
    /// Closes all logins and, with them, all of their tunnels. If <see cref="CarriesSharedLogins"/> is set, each login stays open until its
    /// last tunnel closes.
    /// </summary>
    internal Task CloseAllLoginsAsync()
    {
        List<SharedJumpHostLogin> logins;
        lock (_lock)
        {
            logins = [.. _logins];
            _logins.Clear();
        }

        return Task.WhenAll(logins.Select(login => CarriesSharedLogins ? login.CloseWhenUnusedAsync() : login.CloseLoginAsync()));
    }
}
