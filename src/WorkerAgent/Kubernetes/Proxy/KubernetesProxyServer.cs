using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>Serves one step's proxy with Kestrel. It uses no web host, so it starts quickly and reads no configuration.</summary>
internal sealed class KubernetesProxyServer(KestrelServer server, KubernetesProxy proxy) : IHttpApplication<HttpContext>, IAsyncDisposable
{
    /// <summary>The API server's own default limit.</summary>
    internal const int MaxRequestBodyBytes = 3 * 1024 * 1024;

    internal const int MaxConnections = 128;

    // The command of an `exec` is in the URL.
    private const int MaxRequestLineBytes = 128 * 1024;

    /// <summary>Starts serving on a bound socket, which the server then owns.</summary>
    internal static async Task<IAsyncDisposable> StartAsync(Socket listener, KubernetesProxy proxy)
    {
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestBodySize = MaxRequestBodyBytes;
        options.Limits.MaxRequestLineSize = MaxRequestLineBytes;
        options.Limits.MaxConcurrentConnections = MaxConnections;
        options.Limits.MaxConcurrentUpgradedConnections = MaxConnections;
        // A client can be slow for a long time, for example while the step's output is blocked. The step's timeout limits it.
        options.Limits.MinResponseDataRate = null;
        options.Limits.MinRequestBodyDataRate = null;
        options.Listen(listener.LocalEndPoint!, endpoint => endpoint.Protocols = HttpProtocols.Http1);
        var transport = new SocketTransportFactory(
            Options.Create(new SocketTransportOptions { CreateBoundListenSocket = _ => listener, IOQueueCount = 0 }), NullLoggerFactory.Instance);
        var kestrel = new KestrelServer(Options.Create(options), transport, NullLoggerFactory.Instance);
        var server = new KubernetesProxyServer(kestrel, proxy);
        await kestrel.StartAsync(server, CancellationToken.None);
        return server;
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => proxy.HandleAsync(context);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    /// <summary>Closes all connections, and waits for a mutating request that has already been sent.</summary>
    public async ValueTask DisposeAsync()
    {
        var stopping = proxy.StopAsync();
        await server.StopAsync(new CancellationToken(canceled: true));
        await stopping;
        server.Dispose();
    }
}
