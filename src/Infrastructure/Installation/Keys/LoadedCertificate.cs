using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>A certificate with its key, and the CA's certificates by which the other side is judged.</summary>
public sealed record LoadedCertificate(X509Certificate2 Own, X509Certificate2Collection Authorities)
{
    // cert-manager renews when a third is left.
    private const double NearTheEnd = 0.2;

    /// <summary>When it ends.</summary>
    public DateTimeOffset Ends => new(Own.NotAfter);

    /// <summary>How long it is good in all.</summary>
    public TimeSpan Lifetime => Own.NotAfter - Own.NotBefore;

    /// <summary>The names and addresses that a server's certificate is for, less those of a machine's own loopback.</summary>
    public IEnumerable<string> Hosts => Own.Extensions.OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames().Where(n => n != "localhost").Concat(
            names.EnumerateIPAddresses().Where(a => !IPAddress.IsLoopback(a)).Select(a => a.ToString())));

    /// <summary>Reads PEM texts.</summary>
    /// <exception cref="CryptographicException">They hold no such thing, or do not belong together.</exception>
    public static LoadedCertificate From(string certificate, string key, string authority)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(authority);
        if (authorities.Count == 0) throw new CryptographicException("the CA file does not contain a certificate");
        using var pem = X509Certificate2.CreateFromPem(certificate, key);
        // A key that comes from PEM is not usable for TLS on every platform until it went through PKCS#12.
        return new LoadedCertificate(X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null), authorities);
    }

    /// <summary>Whether so little of its life is left that its renewal must have failed.</summary>
    public bool IsNearItsEnd(DateTimeOffset now) => Ends - now < Lifetime * NearTheEnd;

    /// <summary>Whether one of the CAs signed another's certificate and it is good now.</summary>
    /// <param name="usage">The use that it must be for, e.g. 1.3.6.1.5.5.7.3.2 for clients; null for any.</param>
    public bool Signed(X509Certificate2 other, string? usage)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(Authorities);
        // An own CA publishes no list: its certificates are short-lived instead.
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        if (usage is not null) chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        return chain.Build(other);
    }

    /// <summary>Names the certificate, never the key.</summary>
    public override string ToString() => $"{Own.Subject} until {Ends:u}";
}
