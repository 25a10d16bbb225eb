using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Notifications.Egress;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Creates the transport for Git LFS requests. It applies the egress check and trusts the same CAs as git.</summary>
internal static class LfsHttpHandlerFactory
{
    public static SocketsHttpHandler Create(EgressGuard guard) => new()
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = TimeSpan.FromSeconds(30),
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        ConnectCallback = (context, cancellationToken) => guard.ConnectAsync(context.DnsEndPoint, cancellationToken),
        SslOptions = new()
        {
            // Downloading certificates or revocation lists would bypass the egress check.
            CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                errors == SslPolicyErrors.None || (errors == SslPolicyErrors.RemoteCertificateChainErrors && IsTrustedByGit(certificate, chain)),
        },
    };

    private static bool IsTrustedByGit(X509Certificate? certificate, X509Chain? presented)
    {
        var caFile = Environment.GetEnvironmentVariable("GIT_SSL_CAINFO");
        if (certificate is not X509Certificate2 leaf || presented is null || !File.Exists(caFile)) return false;
        var authorities = CertificateChainValidator.ParsePem(File.ReadAllText(caFile));
        return CertificateChainValidator.GetChainErrors(leaf, presented, authorities) == X509ChainStatusFlags.NoError;
    }
}
