using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Configures the mutual TLS listener for workers. The handshake fails without a client certificate signed by the worker CA. Connections
/// are tagged so that worker endpoints are served only on this port, and no other endpoints are.
/// </summary>
internal static class WorkerPortListener
{
    private static readonly object ConnectionMarker = new();

    /// <summary>Returns true if the request arrived on the worker port.</summary>
    public static bool IsWorkerPortRequest(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey(ConnectionMarker) == true;

    /// <summary>Configures the Kestrel listener to require a worker's client certificate.</summary>
    /// <param name="getCertificates">Returns the current server certificate and trusted CAs. Called for each handshake.</param>
    public static void ConfigureMutualTls(ListenOptions listen, Func<LoadedCertificate> getCertificates)
    {
        // HTTP/1.1 is sufficient: workers use one WebSocket and individual requests, so there is nothing to multiplex.
        listen.Protocols = HttpProtocols.Http1;
        listen.UseHttps(new HttpsConnectionAdapterOptions
        {
            ServerCertificateSelector = (_, _) => getCertificates().Certificate,
            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
            CheckCertificateRevocation = false,
            HandshakeTimeout = TimeSpan.FromSeconds(10),
            ClientCertificateValidation = (certificate, _, _) => IsTrustedWorkerCertificate(certificate, getCertificates()),
        });
        listen.Use(next => connection =>
        {
            connection.Items[ConnectionMarker] = true;
            return next(connection);
        });
    }

    /// <summary>
    /// Returns true if the certificate is signed by a worker CA for client authentication, is within its validity period and identifies one
    /// worker or is a join token.
    /// </summary>
    public static bool IsTrustedWorkerCertificate(X509Certificate2 certificate, LoadedCertificate portCertificate) =>
        // Validity is checked against the system clock. `CAVRA_CLOCK_OFFSET` applies to tokens but not to TLS.
        portCertificate.IsPeerTrusted(certificate, WorkerCertificateAuthority.ClientAuthOid)
            && (WorkerCertificateSubject.FromCertificate(certificate) is not null || WorkerJoinGrant.FromCertificate(certificate) is not null);
}
