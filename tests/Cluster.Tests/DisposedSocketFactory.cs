using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Cavra.Actors.Cluster;

/// <summary>Creates working connections whose <c>Abort</c> method throws, as it does if Orleans has just disposed of the socket.</summary>
internal sealed class DisposedSocketFactory(IConnectionFactory inner) : IConnectionFactory
{
    /// <summary>Whether a connection's <c>Abort</c> method has been called.</summary>
    public bool HasThrown { get; private set; }

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = await inner.ConnectAsync(endpoint, cancellationToken);
        return new DisposedSocket(this, socket)
        {
            Transport = socket.Transport,
            LocalEndPoint = socket.LocalEndPoint,
            RemoteEndPoint = socket.RemoteEndPoint,
            ConnectionClosed = socket.ConnectionClosed,
        };
    }

    private sealed class DisposedSocket(DisposedSocketFactory factory, ConnectionContext socket) : DefaultConnectionContext
    {
        public override void Abort(ConnectionAbortedException abortReason)
        {
            socket.Abort(abortReason);
            factory.HasThrown = true;
            throw new ObjectDisposedException(nameof(DisposedSocket));
        }

        public override async ValueTask DisposeAsync()
        {
            await socket.DisposeAsync();
            await base.DisposeAsync();
        }
    }
}
