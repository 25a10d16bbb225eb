using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// A Cavra-generated CA that signs worker client certificates and the worker port's server certificate. A worker's subject has its ID as CN
/// and its tenant as O. It is not used when the installation supplies its own CA.
/// </summary>
public sealed class WorkerCertificateAuthority : IDisposable
{
    /// <summary>The subject O of a worker that serves all tenants. Only the local development workers of <c>cavra up</c> use it.</summary>
    public const string AllTenants = "*";

    /// <summary>The extended key usage OID of worker certificates (TLS client authentication).</summary>
    public const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";

    public const int MaxWorkerIdLength = 64;

    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan CertificateLifetime = TimeSpan.FromDays(365);

    // Backdate certificates so that they are valid immediately on machines whose clocks are slightly behind.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    /// <summary>The maximum size of an exported CA, in bytes.</summary>
    public const int MaxExportBytes = 4096;

    private readonly X509Certificate2 _authority;

    private WorkerCertificateAuthority(X509Certificate2 authority) => _authority = authority;

    /// <summary>The CA's certificate in PEM format.</summary>
    public string CertificatePem => _authority.ExportCertificatePem() + "\n";

    /// <summary>Creates a self-signed CA with a new key.</summary>
    public static WorkerCertificateAuthority Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(BuildSubjectName("Cavra development worker CA", null), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new WorkerCertificateAuthority(request.CreateSelfSigned(now - ClockSkew, now + AuthorityLifetime));
    }

    /// <summary>Loads the CA that earlier releases stored in the data directory. Returns null if there is none.</summary>
    public static WorkerCertificateAuthority? LoadLegacyCa(DataDirectory data) =>
        File.Exists(data.LegacyWorkerCaKeyFile) && File.Exists(data.WorkerCaCertificateFile)
            ? new WorkerCertificateAuthority(X509Certificate2.CreateFromPemFile(data.WorkerCaCertificateFile, data.LegacyWorkerCaKeyFile))
            : null;

    /// <summary>Creates a CA from the bytes written by <see cref="ExportWithPrivateKey"/>.</summary>
    /// <exception cref="CryptographicException">The data is not a certificate with its private key.</exception>
    public static WorkerCertificateAuthority ImportWithPrivateKey(ReadOnlySpan<byte> exported)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(exported);
        using var certificate = X509CertificateLoader.LoadCertificate(exported.Slice(sizeof(int), length));
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(exported[(sizeof(int) + length)..], out _);
        return new WorkerCertificateAuthority(certificate.CopyWithPrivateKey(key));
    }

    /// <summary>Writes the certificate and private key to a buffer, which the caller must encrypt or wipe.</summary>
    /// <returns>The number of bytes written, at most <see cref="MaxExportBytes"/>.</returns>
    public int ExportWithPrivateKey(Span<byte> target)
    {
        var certificate = _authority.RawDataMemory.Span;
        BinaryPrimitives.WriteInt32BigEndian(target, certificate.Length);
        certificate.CopyTo(target[sizeof(int)..]);
        using var key = _authority.GetECDsaPrivateKey()!;
        var keyOffset = sizeof(int) + certificate.Length;
        return key.TryExportPkcs8PrivateKey(target[keyOffset..], out var length)
            ? keyOffset + length
            : throw new ArgumentException("too short", nameof(target));
    }

    /// <summary>Issues a worker's client certificate, valid for one year.</summary>
    /// <param name="workerId">The subject CN.</param>
    /// <param name="tenant">The tenant that the worker serves, or <see cref="AllTenants"/>.</param>
    /// <param name="keyPem">The worker's existing key, or null to generate one.</param>
    public IssuedCertificate IssueWorkerCertificate(string workerId, string tenant, DateTimeOffset now, string? keyPem = null) =>
        IssueCertificate(BuildSubjectName(workerId, tenant), ClientAuthOid, null, now, keyPem);

    /// <summary>Issues a worker's client certificate for a public key, and returns it in PEM format.</summary>
    public string SignWorkerKey(string workerId, string tenant, ECDsa publicKey, DateTimeOffset now) =>
        SignKey(BuildSubjectName(workerId, tenant), ClientAuthOid, null, now, publicKey);

    /// <summary>Issues the certificate of a worker that presented a join token. Its subject contains the grant's limits.</summary>
    public string SignJoinedKey(WorkerJoinGrant grant, ECDsa publicKey, DateTimeOffset now) =>
        SignClientKey(grant.BuildWorkerSubject(), publicKey, now);

    /// <summary>Issues a client certificate for a subject that the caller has validated. By default, it is valid for one year.</summary>
    public string SignClientKey(X500DistinguishedName subject, ECDsa publicKey, DateTimeOffset now, TimeSpan? lifetime = null) =>
        SignKey(subject, ClientAuthOid, null, now, publicKey, lifetime);

    /// <summary>Returns whether the ID starts with a letter or digit and contains only letters, digits, dots, dashes and underscores.</summary>
    public static bool IsValidWorkerId(string id) =>
        id.Length is > 0 and <= MaxWorkerIdLength && char.IsAsciiLetterOrDigit(id[0])
        && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>Issues the worker port's server certificate for <c>localhost</c>, the loopback addresses and the given names.</summary>
    public IssuedCertificate IssueServerCertificate(IEnumerable<string> serverNames, DateTimeOffset now)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        foreach (var host in serverNames.Where(h => h != "localhost" && !string.IsNullOrWhiteSpace(h)).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            // Skip a machine name that is not a valid DNS name, because no client could connect to it.
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else if (Uri.CheckHostName(host) == UriHostNameType.Dns) names.AddDnsName(host);
        }
        return IssueCertificate(BuildSubjectName("cavra-agent-port", null), "1.3.6.1.5.5.7.3.1", names.Build(), now);
    }

    /// <summary>Writes <c>worker.key</c>, <c>worker.crt</c> and <c>ca.crt</c> for a new worker.</summary>
    /// <param name="tenant">The tenant that the worker serves, or <see cref="AllTenants"/>.</param>
    /// <param name="trustedCaPem">The PEM certificates of the CAs of all worker ports, or null to trust only this CA.</param>
    /// <param name="reuseKey">Whether to reuse an existing key. A worker's key is its identity.</param>
    public void EnrollWorker(string folder, string workerId, string tenant, DateTimeOffset now, string? trustedCaPem = null, bool reuseKey = false)
    {
        var keyPath = Path.Combine(folder, "worker.key");
        var issued = IssueWorkerCertificate(workerId, tenant, now, reuseKey ? ReadKeyIfValid(keyPath) : null);
        PrivateFile.WriteAtomically(Path.Combine(folder, "ca.crt"), trustedCaPem ?? CertificatePem);
        PrivateFile.WriteAtomically(Path.Combine(folder, "worker.key"), issued.KeyPem);
        // Write the certificate last: if it exists at startup, none of the files are regenerated.
        PrivateFile.WriteAtomically(Path.Combine(folder, "worker.crt"), issued.CertificatePem);
    }

    /// <inheritdoc/>
    public void Dispose() => _authority.Dispose();

    private static string? ReadKeyIfValid(string path)
    {
        if (!File.Exists(path)) return null;
        var pem = File.ReadAllText(path);
        using var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return pem;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            // The key is damaged, so no worker can be using it.
            return null;
        }
    }

    private static X500DistinguishedName BuildSubjectName(string commonName, string? organization)
    {
        var name = new X500DistinguishedNameBuilder();
        if (organization is not null) name.AddOrganizationName(organization);
        name.AddCommonName(commonName);
        return name.Build();
    }

    private IssuedCertificate IssueCertificate(
        X500DistinguishedName subject, string usageOid, X509Extension? names, DateTimeOffset now, string? keyPem = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (keyPem is not null) key.ImportFromPem(keyPem);
        return new IssuedCertificate(SignKey(subject, usageOid, names, now, key), key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    private string SignKey(
        X500DistinguishedName subject, string usageOid, X509Extension? names, DateTimeOffset now, ECDsa key, TimeSpan? lifetime = null)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usageOid)], false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_authority, true, false));
        if (names is not null) request.CertificateExtensions.Add(names);
        var (caStart, caEnd) = (new DateTimeOffset(_authority.NotBefore), new DateTimeOffset(_authority.NotAfter));
        var start = now - ClockSkew > caStart ? now - ClockSkew : caStart;
        var requestedEnd = now + (lifetime ?? CertificateLifetime);
        var end = requestedEnd < caEnd ? requestedEnd : caEnd;
        using var certificate = request.Create(_authority, start, end, RandomNumberGenerator.GetBytes(16));
        return certificate.ExportCertificatePem() + "\n";
    }
}

/// <summary>A certificate and its private key, both in PEM format.</summary>
public sealed record IssuedCertificate(string CertificatePem, string KeyPem)
{
    /// <summary>Returns only the type name, never the key.</summary>
    public override string ToString() => nameof(IssuedCertificate);
}
