using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Redaction;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Connections.Security;
using Orleans.Serialization;

namespace Cavra.Actors.Silo.Workers;

/// <summary>Runs after the TLS handshake on the gateway port. Cluster members pass through; a worker's connection is bound to its identity.</summary>
internal sealed partial class WorkerAdmissionMiddleware(
    GatewayCertificates certificates, WorkerConnectionRegistry connections, WorkerIdAnnouncer announcer, WorkerGrainClientFactory clients,
    IWorkerCertificateMonitor expiryMonitor, Serializer<ClientPreamble> preambleSerializer, WorkerTimingOptions timing, RedactionRules redaction,
    TimeProvider time,
    IHostApplicationLifetime lifetime, ILogger<WorkerAdmissionMiddleware> log)
{
    private static readonly TimeSpan PreambleTimeout = TimeSpan.FromSeconds(10);

    public async Task HandleConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        if (context.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate is not { } certificate)
            return;
        if (certificates.IsClusterMember(certificate))
        {
            await next(context);
            return;
        }

        if (context.Features.Get<ITlsHandshakeFeature>()?.HostName == ClusterTlsConfigurator.ServerName) return;
        if (!certificates.IsWorker(certificate) || WorkerCertificateSubject.FromCertificate(certificate) is not { } subject)
            return;
        var identity = WorkerIdentity.FromCertificate(certificate, subject.WorkerId, subject.Tenant, subject.Environments, subject.Policy);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
        var client = clients.CreateForWorker(identity);
        var connection = new WorkerConnection(identity, client, () => CreateChannel(client), closed.Token);
        if (await ReadClientIdAsync(context) is not { } clientId || !connections.TryAdd(clientId, connection))
        {
            LogInvalidPreamble(subject.WorkerId, context.RemoteEndPoint?.ToString());
            return;
        }

        var validityCheck = DisconnectWhenInvalidAsync(context, certificate, subject.WorkerId, closed.Token);
        try
        {
            await announcer.AnnounceToAllSilosAsync([clientId]);
            await next(context);
        }
        finally
        {
            connections.Remove(clientId);
            await closed.CancelAsync();
            await Task.WhenAll(validityCheck, connection.ChannelCompletion);
        }
    }

    private GatewayChannel CreateChannel(WorkerGrainClient client) =>
        new(client, new WorkerChannelLink(client, Guid.NewGuid().ToString("N"), time, redaction, log), timing.PingInterval, time,
            lifetime.ApplicationStopping);

    private async Task<GrainId?> ReadClientIdAsync(ConnectionContext context)
    {
        using var timeout = new CancellationTokenSource(PreambleTimeout);
        try
        {
            return await ClientPreamble.PeekClientIdAsync(context.Transport.Input, preambleSerializer, timeout.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Orleans' serializer throws many exception types for malformed input.
            return null;
        }
    }

    /// <summary>Closes the connection when its certificate expires, its CA is removed, or the silo starts shutting down.</summary>
    private async Task DisconnectWhenInvalidAsync(ConnectionContext context, X509Certificate2 certificate, string worker, CancellationToken closed)
    {
        using var timer = new PeriodicTimer(timing.HeartbeatInterval, time);
        try
        {
            do expiryMonitor.RecordCertificate(worker, certificate);
            while (await timer.WaitForNextTickAsync(closed) && certificates.IsWorker(certificate));
            LogCertificateInvalid(worker);
        }
        catch (OperationCanceledException)
        {
            // The connection has ended, or the worker must move to another silo.
        }

        context.Abort();
    }

    [LoggerMessage(9304, LogLevel.Warning, "Closed the connection of worker {WorkerId} from {Address}: it did not send a valid, unused client ID")]
    private partial void LogInvalidPreamble(string workerId, string? address);

    [LoggerMessage(9305, LogLevel.Warning, "Closed the connection of worker {WorkerId}: its certificate has expired or its CA is no longer trusted")]
    private partial void LogCertificateInvalid(string workerId);
}
