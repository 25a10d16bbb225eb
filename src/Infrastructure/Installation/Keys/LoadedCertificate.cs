using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>A certificate with its private key, and the CA certificates that validate the peer.</summary>
public sealed record LoadedCertificate(X509Certificate2 Certificate, X509Certificate2Collection Authorities)
{
    // cert-manager renews when a third of the lifetime remains, so less than this fraction means that renewal failed.
    private const double ExpiryWarningFraction = 0.2;

    public DateTimeOffset ExpiresAt => new(Certificate.NotAfter);

    /// <summary>The total length of the certificate's validity period.</summary>
    public TimeSpan Lifetime => Certificate.NotAfter - Certificate.NotBefore;

    /// <summary>The DNS names and IP addresses in a server certificate, excluding localhost and loopback addresses.</summary>
    public IEnumerable<string> ServerNames => Certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames().Where(n => n != "localhost").Concat(
            names.EnumerateIPAddresses().Where(a => !IPAddress.IsLoopback(a)).Select(a => a.ToString())));

    /// <summary>Loads a certificate, its key and the CA certificates from PEM text.</summary>
    /// <exception cref="CryptographicException">The PEM data is invalid, or the key does not match the certificate.</exception>
    public static LoadedCertificate FromPem(string certificatePem, string keyPem, string caPem)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(caPem);
        if (authorities.Count == 0) throw new CryptographicException("the CA file does not contain a certificate");
        using var pem = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        // On some platforms, a key loaded from PEM works for TLS only after a round trip through PKCS #12.
        return new LoadedCertificate(X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null), authorities);
    }

    /// <summary>Returns whether the certificate is so close to expiry that its renewal must have failed.</summary>
    public bool IsNearExpiry(DateTimeOffset now) => ExpiresAt - now < Lifetime * ExpiryWarningFraction;

    /// <summary>Returns whether half of the lifetime has passed, which is when Cavra renews the certificates of its own CA.</summary>
    public bool IsRenewalDue(DateTimeOffset now) => ExpiresAt - now < Lifetime / 2;

    /// <summary>Returns whether a peer's certificate is currently valid and signed by one of the CAs.</summary>
    /// <param name="usageOid">The required extended key usage, such as <c>1.3.6.1.5.5.7.3.2</c> for clients, or null for any.</param>
    public bool IsPeerTrusted(X509Certificate2 peerCertificate, string? usageOid)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(Authorities);
        // A private CA publishes no revocation list and relies on short-lived certificates instead.
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        if (usageOid is not null) chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usageOid));
        return chain.Build(peerCertificate);
    }

    /// <summary>Returns the subject and expiry time, never the key.</summary>
    public override string ToString() => $"{Certificate.Subject} until {ExpiresAt:u}";
}
