using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Cluster;

/// <summary>Verifies that any certificate signed by the cluster's CA is trusted, regardless of its subject name.</summary>
public sealed class ClusterCertificatesTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-certificates-").FullName;
    private readonly X509Certificate2 _authority = Authority();

    [Fact]
    public void CertificateOfTheClustersAuthority_Belongs_AnyOtherDoesNot()
    {
        using var stranger = Authority();
        using var member = Signed(_authority, Now.AddDays(1));
        using var late = Signed(_authority, Now.AddMinutes(-1));
        using var other = Signed(stranger, Now.AddDays(1));

        var cluster = ClusterTlsConfigurator.FromFiles(Files(member)).Files.Current;

        cluster.IsPeerTrusted(member, usageOid: null).ShouldBeTrue();
        cluster.IsPeerTrusted(late, usageOid: null).ShouldBeFalse();
        cluster.IsPeerTrusted(other, usageOid: null).ShouldBeFalse();
        cluster.IsPeerTrusted(stranger, usageOid: null).ShouldBeFalse();
    }

    [Fact]
    public void OwnCertificateOfAnotherAuthority_IsSaidAtTheStart()
    {
        using var stranger = Authority();
        using var other = Signed(stranger, Now.AddDays(1));

        Should.Throw<SettingException>(() => ClusterTlsConfigurator.FromFiles(Files(other))).Message.ShouldContain("is not signed by the CA in");
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private ClusterTlsFiles Files(X509Certificate2 own)
    {
        string Write(string name, string text)
        {
            var path = Path.Combine(_folder, name);
            File.WriteAllText(path, text);
            return path;
        }

        return new(
            Write("own.crt", own.ExportCertificatePem()),
            Write("own.key", own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            Write("ca.crt", _authority.ExportCertificatePem())
        );
    }

    private static X509Certificate2 Authority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=cluster", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true)
        );
        return request.CreateSelfSigned(Now.AddDays(-2), Now.AddDays(2));
    }

    private static X509Certificate2 Signed(X509Certificate2 authority, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signed = new CertificateRequest("CN=anybody", key, HashAlgorithmName.SHA256).Create(
            authority,
            Now.AddDays(-1),
            until,
            RandomNumberGenerator.GetBytes(8)
        );
        return signed.CopyWithPrivateKey(key);
    }
}
