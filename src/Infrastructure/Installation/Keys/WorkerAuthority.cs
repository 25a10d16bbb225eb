using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// A worker CA that Cavra made. It signs the workers' client certificates (subject CN = worker id, O = the tenant that the worker serves) and the
/// agent port's server certificate. An installation with a CA of its own has none.
/// </summary>
public sealed class WorkerAuthority : IDisposable
{
    /// <summary>O of a worker that serves every tenant: the local workers of <c>up</c>, in development only.</summary>
    public const string EveryTenant = "*";

    /// <summary>The use of workers' certificates.</summary>
    public const string ClientUse = "1.3.6.1.5.5.7.3.2";

    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(365);

    // Machines' clocks differ a little: a certificate made now is good for a machine that is behind.
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(10);

    /// <summary>Most bytes of an exported CA.</summary>
    public const int ExportLimit = 4096;

    private readonly X509Certificate2 _authority;

    private WorkerAuthority(X509Certificate2 authority) => _authority = authority;

    /// <summary>The CA's certificate as PEM.</summary>
    public string CertificatePem => _authority.ExportCertificatePem() + "\n";

    /// <summary>Makes a CA.</summary>
    public static WorkerAuthority Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(Name("Cavra development worker CA", null), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new WorkerAuthority(request.CreateSelfSigned(now - Skew, now + AuthorityLifetime));
    }

    /// <summary>Reads the CA that an earlier release kept in the data directory; null when there is none.</summary>
    public static WorkerAuthority? Load(DataDirectory data) =>
        File.Exists(data.WorkerAuthorityKey) && File.Exists(data.WorkerAuthorityCertificate)
            ? new WorkerAuthority(X509Certificate2.CreateFromPemFile(data.WorkerAuthorityCertificate, data.WorkerAuthorityKey))
            : null;

    /// <summary>Reads what <see cref="Export"/> wrote.</summary>
    /// <exception cref="CryptographicException">It is no certificate with its key.</exception>
    public static WorkerAuthority Import(ReadOnlySpan<byte> exported)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(exported);
        using var certificate = X509CertificateLoader.LoadCertificate(exported.Slice(sizeof(int), length));
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(exported[(sizeof(int) + length)..], out _);
        return new WorkerAuthority(certificate.CopyWithPrivateKey(key));
    }

    /// <summary>Writes certificate and key into memory of the caller, which is to be sealed or wiped.</summary>
    /// <returns>Its length, at most <see cref="ExportLimit"/>.</returns>
    public int Export(Span<byte> target)
    {
        var certificate = _authority.RawDataMemory.Span;
        BinaryPrimitives.WriteInt32BigEndian(target, certificate.Length);
        certificate.CopyTo(target[sizeof(int)..]);
        using var key = _authority.GetECDsaPrivateKey()!;
        var head = sizeof(int) + certificate.Length;
        return key.TryExportPkcs8PrivateKey(target[head..], out var length)
            ? head + length
            : throw new ArgumentException("too short", nameof(target));
    }

    /// <summary>Signs a worker's client certificate.</summary>
    /// <param name="workerId">Subject CN.</param>
    /// <param name="tenant">The tenant that it serves, or <see cref="EveryTenant"/>.</param>
    /// <param name="now">When it is signed; it is good for a year.</param>
    /// <param name="keyPem">The worker's key; null makes one.</param>
    public IssuedCertificate IssueWorker(string workerId, string tenant, DateTimeOffset now, string? keyPem = null) =>
        Issue(Name(workerId, tenant), ClientUse, null, now, keyPem);

    /// <summary>Signs a server certificate for the agent port: <c>localhost</c>, the loopback addresses and the names given.</summary>
    public IssuedCertificate IssueServer(IEnumerable<string> hosts, DateTimeOffset now)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        foreach (var host in hosts.Where(h => h != "localhost" && !string.IsNullOrWhiteSpace(h)).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            // A machine may have no name, or one that no client could ask for.
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else if (Uri.CheckHostName(host) == UriHostNameType.Dns) names.AddDnsName(host);
        }
        return Issue(Name("cavra-agent-port", null), "1.3.6.1.5.5.7.3.1", names.Build(), now);
    }

    /// <summary>Writes <c>worker.key</c>, <c>worker.crt</c> and <c>ca.crt</c> for a new worker.</summary>
    /// <param name="folder">Where to.</param>
    /// <param name="workerId">The worker's id.</param>
    /// <param name="tenant">The tenant that it serves, or <see cref="EveryTenant"/>.</param>
    /// <param name="now">When its certificate is signed.</param>
    /// <param name="trusted">PEM of the CAs of all agent ports; null for this one alone.</param>
    /// <param name="keepsKey">Whether a key that is there is signed again: a worker's key is its identity.</param>
    public void Enroll(string folder, string workerId, string tenant, DateTimeOffset now, string? trusted = null, bool keepsKey = false)
    {
        var known = Path.Combine(folder, "worker.key");
        var issued = IssueWorker(workerId, tenant, now, keepsKey ? ReadKey(known) : null);
        PrivateFile.Write(Path.Combine(folder, "ca.crt"), trusted ?? CertificatePem);
        PrivateFile.Write(Path.Combine(folder, "worker.key"), issued.KeyPem);
        // Last: a start that finds the certificate makes none of the files again.
        PrivateFile.Write(Path.Combine(folder, "worker.crt"), issued.CertificatePem);
    }

    /// <inheritdoc/>
    public void Dispose() => _authority.Dispose();

    private static string? ReadKey(string path)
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
            // Damaged: no worker can use it either.
            return null;
        }
    }

    private static X500DistinguishedName Name(string commonName, string? organization)
    {
        var name = new X500DistinguishedNameBuilder();
        if (organization is not null) name.AddOrganizationName(organization);
        name.AddCommonName(commonName);
        return name.Build();
    }

    private IssuedCertificate Issue(X500DistinguishedName subject, string usage, X509Extension? names, DateTimeOffset now, string? keyPem = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (keyPem is not null) key.ImportFromPem(keyPem);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_authority, true, false));
        if (names is not null) request.CertificateExtensions.Add(names);
        var (first, last) = (new DateTimeOffset(_authority.NotBefore), new DateTimeOffset(_authority.NotAfter));
        var start = now - Skew > first ? now - Skew : first;
        var end = now + Lifetime < last ? now + Lifetime : last;
        using var certificate = request.Create(_authority, start, end, RandomNumberGenerator.GetBytes(16));
        return new IssuedCertificate(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }
}

/// <summary>A certificate and its private key, both PEM.</summary>
public sealed record IssuedCertificate(string CertificatePem, string KeyPem)
{
    /// <summary>Leaves the key out.</summary>
    public override string ToString() => nameof(IssuedCertificate);
}
