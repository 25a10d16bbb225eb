using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Creates and validates the server's PEM bundle. The chain and the key share one file, so that they are replaced together.</summary>
internal static class ServerCertificateBundle
{
    private const string TrialCaName = "CN=Cavra trial CA";

    /// <summary>Issues a certificate from a new CA. The CA's key is discarded, so trusting the CA trusts only this certificate.</summary>
    internal static string Generate(string hostName, DateTimeOffset now)
    {
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest($"{TrialCaName} {RandomNumberGenerator.GetHexString(8)}", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        caRequest.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        caRequest.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(caRequest.PublicKey, critical: false));
        using var ca = caRequest.CreateSelfSigned(now.AddDays(-2), now.AddDays(366));

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Cavra", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(hostName, out var address)) names.AddIpAddress(address);
        else names.AddDnsName(hostName);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(ca, true, false));
        using var certificate = request.Create(ca, now.AddDays(-1), now.AddDays(365), RandomNumberGenerator.GetBytes(16));
        return $"{certificate.ExportCertificatePem()}\n{ca.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <summary>Returns why the bundle cannot serve the host name, or null if it can.</summary>
    internal static string? FindProblem(string pem, string hostName, DateTimeOffset now)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem, pem);
            return !certificate.MatchesHostname(hostName, allowWildcards: true, allowCommonName: false) ? $"is not valid for {hostName}"
                : certificate.NotAfter.ToUniversalTime() <= now.UtcDateTime ? $"expired at {certificate.NotAfter.ToUniversalTime():u}"
                : certificate.NotBefore.ToUniversalTime() > now.UtcDateTime ? $"is not valid before {certificate.NotBefore.ToUniversalTime():u}"
                : null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return "is not a PEM certificate with a matching, unencrypted key";
        }
    }

    internal static bool IsGenerated(string pem) => ReadCertificates(pem).Any(c => c.Issuer.StartsWith(TrialCaName, StringComparison.Ordinal));

    /// <summary>Returns the self-signed certificates in the bundle, which clients may not trust yet.</summary>
    internal static string ExportRoots(string pem) => Export(ReadCertificates(pem).Where(c => c.Subject == c.Issuer));

    /// <summary>Returns the certificates in PEM text, without any keys. The result is empty if the text is invalid.</summary>
    internal static string ExportCertificates(string pem) => Export(ReadCertificates(pem));

    private static string Export(IEnumerable<X509Certificate2> certificates) =>
        string.Concat(certificates.Select(c => c.ExportCertificatePem() + "\n"));

    private static X509Certificate2Collection ReadCertificates(string pem)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return certificates;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }
}
