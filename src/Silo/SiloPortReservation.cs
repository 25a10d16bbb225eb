using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo;

/// <summary>
/// Reserves a silo's ports. Orleans announces its ports before it binds them, so any port that is not configured is chosen here and held
/// until the silo listens. This prevents the operating system from assigning it as an ephemeral port to another socket.
/// </summary>
internal sealed class SiloPortReservation : IHostedService, IDisposable
{
    private readonly List<Socket> _sockets = [];

    internal SiloPortReservation(ClusterSettings cluster) =>
        (SiloPort, GatewayPort) = (ReservePort(cluster.SiloPort, cluster.Address), ReservePort(cluster.GatewayPort, cluster.Address));

    /// <summary>The port for silo-to-silo connections.</summary>
    internal int SiloPort { get; }

    /// <summary>The port for client connections.</summary>
    internal int GatewayPort { get; }

    /// <summary>Releases the ports. Hosted services start in order, so the silo is already listening.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _sockets.ForEach(static s => s.Dispose());

    private int ReservePort(int configured, IPAddress address)
    {
        if (configured != 0) return configured;
        // .NET lets TCP sockets share a port until one of them listens, so Orleans can bind the port while this socket holds it.
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(address, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
