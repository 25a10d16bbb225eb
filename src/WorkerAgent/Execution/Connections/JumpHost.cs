using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>Logs in to a jump host.</summary>
/// <returns>The open connection, or a closed one that holds the failure reason.</returns>
internal delegate Task<HostConnection> JumpLogIn(CancellationToken cancellationToken);

/// <summary>
/// Pools one session's logins to one jump host. All tunnels through the jump host share a login. Additional logins are opened, one at a
/// time, only when the existing ones accept no more tunnels.
/// </summary>
internal sealed class JumpHost(TimeProvider time)
{
    /// <summary>The maximum number of tunnels per login. sshd has no such limit; its <c>MaxSessions</c> counts only commands.</summary>
    internal const int MostThrough = 128;

    /// <summary>The error that a server returns when a login has no capacity for another tunnel. A different login may still work.</summary>
    private const string Full = "resource shortage";

    private const int MostLogins = 8;
    private readonly Lock _lock = new();
    private readonly List<JumpLogin> _logins = [];

    /// <summary>Acquires a shared login, and opens a new one if none has capacity.</summary>
    /// <returns>The login. The caller must release it even if its connection failed.</returns>
    internal async Task<JumpLogin> Take(JumpLogIn logIn, CancellationToken cancellationToken)
    {
        JumpLogin? login;
        lock (_lock)
        {
            _logins.RemoveAll(one => one.IsOver);
            login = _logins.Find(one => one.TryEnter());
            if (login is null)
            {
                _logins.Add(login = new JumpLogin(_logins.LastOrDefault(), logIn, time));
                login.TryEnter();
            }
        }

        try
        {
            await login.Connection.WaitAsync(cancellationToken);
            return login;
        }
        catch
        {
            login.Leave();
            throw;
        }
    }

    /// <summary>Opens a tunnel from the jump host to the given address.</summary>
    /// <exception cref="IOException">The jump host cannot or is not allowed to connect, or the login is closed.</exception>
    internal async Task<IConnectionSide> Connect(JumpLogIn logIn, string address, int port, CancellationToken cancellationToken)
    {
        for (var logins = 1; ; logins++)
        {
            var login = await Take(logIn, cancellationToken);
            try
            {
                var (passage, refusal) = await (await login.Connection).Connect(address, port, cancellationToken);
                if (passage is not null)
                {
                    login.Open(passage);
                    return passage;
                }

                if (logins == MostLogins || !refusal.Contains(Full, StringComparison.Ordinal) || !login.Close())
                    throw new IOException(refusal);
            }
            finally
            {
                login.Leave();
            }
        }
    }

    /// <summary>Closes all logins and, with them, all of their tunnels.</summary>
    internal Task End()
    {
        List<JumpLogin> ending;
        lock (_lock)
        {
            ending = [.. _logins];
            _logins.Clear();
        }

        return Task.WhenAll(ending.Select(login => login.End()));
    }
}
