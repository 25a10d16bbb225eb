using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// The agents' listener: TLS with a client certificate that the worker CA signed, or no handshake. Marks its connections, so that its routes exist
/// here and nowhere else, and no other route exists here.
/// </summary>
internal static class AgentPort
{
    private static readonly object Mark = new();

    /// <summary>Whether the request came in at the agent port.</summary>
    public static bool Is(HttpContext context) => context.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey(Mark) == true;

    /// <summary>Sets up the listener.</summary>
    /// <param name="certificates">What is in force, asked for at each handshake.</param>
    public static void Configure(ListenOptions listen, Func<LoadedCertificate> certificates)
    {
        // HTTP/1.1 only: a WebSocket and single requests, nothing to multiplex.
        listen.Protocols = HttpProtocols.Http1;
        listen.UseHttps(new HttpsConnectionAdapterOptions
        {
            ServerCertificateSelector = (_, _) => certificates().Own,
            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
            CheckCertificateRevocation = false,
            HandshakeTimeout = TimeSpan.FromSeconds(10),
            ClientCertificateValidation = (certificate, _, _) => IsOurs(certificate, certificates()),
        });
        listen.Use(next => connection =>
        {
            connection.Items[Mark] = true;
            return next(connection);
        });
    }

    /// <summary>Whether a worker CA signed the certificate for a client, it is in date, and it names one worker.</summary>
    public static bool IsOurs(X509Certificate2 certificate, LoadedCertificate port) =>
        // Judged by the machine's clock: CAVRA_CLOCK_OFFSET shifts tokens, not TLS.
        port.Signed(certificate, WorkerAuthority.ClientUse) && WorkerCertificate.Read(certificate) is not null;
}
