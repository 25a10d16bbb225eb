namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// Limits concurrent logins per SSH server. sshd randomly drops connections once ten are unauthenticated (<c>MaxStartups</c>), and many
/// inventory hosts can map to the same server.
/// </summary>
internal sealed class LoginPlaces
{
    /// <summary>The maximum number of concurrent logins per server. It leaves capacity for people and other workers.</summary>
    internal const int Most = 6;

    private readonly Dictionary<string, Server> _servers = new(StringComparer.Ordinal);

    /// <summary>Waits for a free login slot. Dispose the result to release the slot.</summary>
    internal async Task<IDisposable> Enter(string name, CancellationToken cancellationToken)
    {
        Server? server;
        lock (_servers)
        {
            if (!_servers.TryGetValue(name, out server))
                _servers[name] = server = new Server();
            server.Users++;
        }

        var place = new Place(this, name, server);
        try
        {
            await server.Places.WaitAsync(cancellationToken);
            place.IsTaken = true;
            return place;
        }
        catch
        {
            place.Dispose();
            throw;
        }
    }

    private sealed class Server
    {
        internal SemaphoreSlim Places { get; } = new(Most, Most);

        /// <summary>The number of logins that hold or wait for a slot. The server's entry is removed when this reaches zero.</summary>
        internal int Users { get; set; }
    }

    private sealed class Place(LoginPlaces all, string name, Server server) : IDisposable
    {
        internal bool IsTaken { get; set; }

        public void Dispose()
        {
            if (IsTaken)
                server.Places.Release();
            lock (all._servers)
                if (--server.Users == 0)
                    all._servers.Remove(name);
        }
    }
}
