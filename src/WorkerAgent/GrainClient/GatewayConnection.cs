using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Connections.Security;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>
/// An Orleans client with exactly one connection to one gateway. It never reconnects or fails over automatically: the silo ties the
/// worker's identity and channel to the connection, so the worker must detect when it closes.
/// </summary>
internal sealed class GatewayConnection : IAsyncDisposable
{
    private const string ServerAuthenticationOid = "1.3.6.1.5.5.7.3.1";
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IHost _host;
    private ConnectionContext? _socket;
    private string? _certificateProblem;

    private GatewayConnection(GatewayAddress address, GrainClientOptions options)
    {
        (Address, Certificate) = (address, options.Certificates.Current);
        // No logging providers: Orleans would log stack traces for every failed attempt, and the agent logs the reason once.
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton<IHostLifetime, NoOpHostLifetime>();
        builder.UseOrleansClient(client => client
            .UseStaticClustering(address.EndPoint)
            .UseConnectionRetryFilter((_, _) => Task.FromResult(false))
            .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (options.ClusterId, options.ClusterId))
            .Configure<ClientMessagingOptions>(o => o.LocalAddress = IPAddress.Loopback)
            .Configure<ClientConnectionOptions>(o => o.ConfigureConnection(ConfigureConnection)));
        options.ConfigureServices?.Invoke(builder.Services);
        _host = builder.Build();
    }

    public GatewayAddress Address { get; }

    /// <summary>The certificate that this connection presented.</summary>
    public LoadedCertificate Certificate { get; }

    /// <summary>Completes when the connection closes.</summary>
    public Task Closed => _closed.Task;

    public IGrainFactory Grains => _host.Services.GetRequiredService<IGrainFactory>();

    /// <summary>Connects to a gateway.</summary>
    /// <exception cref="GatewayException">The gateway is unreachable, or either side rejects the other's certificate.</exception>
    public static async Task<GatewayConnection> OpenAsync(GatewayAddress address, GrainClientOptions options, CancellationToken cancellationToken)
    {
        var connection = new GatewayConnection(address, options);
        try
        {
            var startTask = connection._host.StartAsync(cancellationToken);
            // Orleans would keep retrying its first call on a connection that has already closed.
            await Task.WhenAny(startTask, connection.Closed).WaitAsync(ConnectTimeout, cancellationToken);
            await (startTask.IsCompleted ? startTask : throw new IOException("the connection was closed"));
            return connection;
        }
        catch (Exception e)
        {
            var problem = connection.DescribeFailure(e, options.ClusterId);
            await connection.DisposeAsync();
            cancellationToken.ThrowIfCancellationRequested();
            throw new GatewayException(ApiError.Unreachable, $"cannot connect to {address}: {problem}", e);
        }
    }

    /// <summary>Closes the socket. Calls that are waiting for a reply fail.</summary>
    public void Abort()
    {
        try
        {
            if (_closed.TrySetResult()) Volatile.Read(ref _socket)?.Abort();
        }
        catch (ObjectDisposedException)
        {
            // The silo closed the socket at the same moment, and Orleans has already disposed of it.
        }
    }

    public async ValueTask DisposeAsync()
    {
        Abort();
        using var timeout = new CancellationTokenSource(StopTimeout);
        // Ignore errors: a client that never started or lost its socket may fail to stop cleanly, but it holds no important state.
        await _host.StopAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _host.Dispose();
    }

    private string DescribeFailure(Exception error, string clusterId)
    {
        if (_certificateProblem is not null) return _certificateProblem;
        if (error is TimeoutException) return "the gateway did not respond in time. Set --gateway to a silo's own address, not a proxy";
        return _socket is null
            ? error.GetBaseException().Message
            : $"the silo closed the connection. Check that the worker's certificate is valid and that the cluster ID is '{clusterId}'";
    }

    private void ConfigureConnection(IConnectionBuilder connection)
    {
        connection.Use(next => async context =>
        {
            if (Interlocked.CompareExchange(ref _socket, context, null) is not null || Closed.IsCompleted) return;
            try
            {
                await next(context);
            }
            finally
            {
                _closed.TrySetResult();
            }
        });
        connection.UseClientTls(new TlsOptions
        {
            LocalCertificate = Certificate.Certificate,
            LocalClientCertificateSelector = (_, _, _, _, _) => Certificate.Certificate,
            ClientCertificateMode = RemoteCertificateMode.RequireCertificate,
            RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
            RemoteCertificateValidation = (certificate, _, errors) => (_certificateProblem = ValidateServerCertificate(certificate, errors)) is null,
            OnAuthenticateAsClient = (_, options) =>
            {
                options.TargetHost = Address.Host;
                // A resumed session would keep the identity of a certificate that has since been replaced.
                ((SslClientAuthenticationOptions)options.SslClientAuthenticationOptions).AllowTlsResume = false;
            },
        });
    }

    private string? ValidateServerCertificate(X509Certificate2 certificate, SslPolicyErrors errors)
    {
        if (!Certificate.IsPeerTrusted(certificate, ServerAuthenticationOid))
            return "the silo's certificate is not signed by the CA in --ca. Check that the silo has CAVRA_CLUSTER__ACCEPT_WORKERS=true";
        return (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None
            ? null
            : $"the silo's certificate is not valid for {Address.Host}. Add the name to the certificate, or to CAVRA_AGENT_TLS__NAMES on the silo";
    }

    /// <summary>Replaces the console lifetime, which would take over SIGTERM from the worker.</summary>
    private sealed class NoOpHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
