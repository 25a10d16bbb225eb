namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Limits concurrent logins per SSH server. sshd randomly drops connections once ten are unauthenticated (<c>MaxStartups</c>), and many
/// inventory hosts can map to the same server.
/// </summary>
internal sealed class SshLoginLimiter
{
    /// <summary>The maximum number of concurrent logins per server. It leaves capacity for people and other workers.</summary>
    internal const int MaxConcurrentLogins = 6;

    private readonly Dictionary<string, ServerLoginSlots> _servers = new(StringComparer.Ordinal);

    /// <summary>Waits for a free login slot. Dispose the result to release the slot.</summary>
    internal async Task<IDisposable> AcquireSlotAsync(string serverKey, CancellationToken cancellationToken)
    {
        ServerLoginSlots? server;
        lock (_servers)
        {
            if (!_servers.TryGetValue(serverKey, out server))
                _servers[serverKey] = server = new ServerLoginSlots();
            server.ReferenceCount++;
        }

        var slot = new LoginSlot(this, serverKey, server);
        try
        {
            await server.Slots.WaitAsync(cancellationToken);
            slot.IsAcquired = true;
            return slot;
        }
        catch
        {
            slot.Dispose();
            throw;
        }
    }

    private sealed class ServerLoginSlots
    {
        internal SemaphoreSlim Slots { get; } = new(MaxConcurrentLogins, MaxConcurrentLogins);

        /// <summary>The number of logins that hold or wait for a slot. The server's entry is removed when this reaches zero.</summary>
        internal int ReferenceCount { get; set; }
    }

    private sealed class LoginSlot(SshLoginLimiter limiter, string serverKey, ServerLoginSlots server) : IDisposable
    {
        internal bool IsAcquired { get; set; }

        public void Dispose()
        {
            if (IsAcquired)
                server.Slots.Release();
            lock (limiter._servers)
                if (--server.ReferenceCount == 0)
                    limiter._servers.Remove(serverKey);
        }
    }
}
