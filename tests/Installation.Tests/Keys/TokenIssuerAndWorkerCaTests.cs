using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Installation.Tests.Keys;

public sealed class TokenIssuerAndWorkerCaTests : DataDirectoryTestBase
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void IssuerLoadOrCreate_CalledTwice_ReusesKey()
    {
        using var first = DevelopmentTokenIssuer.LoadOrCreate(Data);
        using var second = DevelopmentTokenIssuer.LoadOrCreate(Data);

        second.KeyId.ShouldBe(first.KeyId);
        File.ReadAllText(Data.JwksFile).ShouldBe(second.ExportJwks());
        File.GetUnixFileMode(Data.IssuerKeyFile).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Fact]
    public void IssuerLoadIfExists_NoKey_ReturnsNull() => DevelopmentTokenIssuer.LoadIfExists(Data).ShouldBeNull();

    [Fact]
    public void CreateToken_ValidRequest_SignsClaimsWithPublishedKey()
    {
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(Data);

        var token = issuer.CreateToken(
            new DevelopmentTokenRequest
            {
                Subject = "ann\"",
                Tenant = "demo",
                Roles = ["operator", "sre"],
                ExpiresIn = TimeSpan.FromHours(1),
                NotBefore = TimeSpan.FromMinutes(-1),
            },
            new FixedKeyTimeProvider(Now)
        );

        var parts = token.Split('.');
        using var header = DecodeJwtSegment(parts[0]);
        using var claims = DecodeJwtSegment(parts[1]);
        header.RootElement.GetProperty("alg").GetString().ShouldBe("ES256");
        header.RootElement.GetProperty("kid").GetString().ShouldBe(issuer.KeyId);
        claims.RootElement.GetProperty("sub").GetString().ShouldBe("ann\"");
        claims.RootElement.GetProperty("tenant").GetString().ShouldBe("demo");
        claims.RootElement.GetProperty("roles").EnumerateArray().Select(r => r.GetString()).ShouldBe(["operator", "sre"]);
        claims.RootElement.GetProperty("exp").GetInt64().ShouldBe(Now.AddHours(1).ToUnixTimeSeconds());
        claims.RootElement.GetProperty("nbf").GetInt64().ShouldBe(Now.AddMinutes(-1).ToUnixTimeSeconds());
        using var key = ParseJwksPublicKey(File.ReadAllText(Data.JwksFile));
        key.VerifyData(Encoding.ASCII.GetBytes(parts[0] + "." + parts[1]), Base64Url.DecodeFromChars(parts[2]), HashAlgorithmName.SHA256)
            .ShouldBeTrue();
    }

    [Fact]
    public void EnrollWorker_NewWorker_IssuesClientCertificateForWorkerAndTenant()
    {
        using var authority = WorkerCertificateAuthority.Create(Now);
        var folder = Data.GetWorkerDirectory("local-1");

        authority.EnrollWorker(folder, "local-1", WorkerCertificateAuthority.AllTenants, Now);

        using var certificate = X509Certificate2.CreateFromPemFile(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        certificate.HasPrivateKey.ShouldBeTrue();
        WorkerCertificateSubject.FromCertificate(certificate).ShouldBe(new WorkerCertificateSubject("local-1", "*"));
        IsTrustedForUsage(certificate, Path.Combine(folder, "ca.crt"), "1.3.6.1.5.5.7.3.2").ShouldBeTrue();
        IsTrustedForUsage(certificate, Path.Combine(folder, "ca.crt"), "1.3.6.1.5.5.7.3.1").ShouldBeFalse();
    }

    /// <summary>
    /// The next start checks only for the certificate. If the certificate existed, the other missing files would never be created.
    /// </summary>
    [Theory]
    [InlineData("worker.key")]
    [InlineData("ca.crt")]
    public void EnrollWorker_Interrupted_LeavesNoCertificate(string blockedFile)
    {
        using var authority = WorkerCertificateAuthority.Create(Now);
        var folder = Data.GetWorkerDirectory("local-1");
        Directory.CreateDirectory(Path.Combine(folder, blockedFile));

        Should.Throw<Exception>(() => authority.EnrollWorker(folder, "local-1", WorkerCertificateAuthority.AllTenants, Now));

        File.Exists(Path.Combine(folder, "worker.crt")).ShouldBeFalse();
    }

    [Fact]
    public void ImportWithPrivateKey_ExportedCa_IssuesTrustedCertificates()
    {
        using var first = WorkerCertificateAuthority.Create(Now);
        var exported = new byte[WorkerCertificateAuthority.MaxExportBytes];
        using var second = WorkerCertificateAuthority.ImportWithPrivateKey(exported.AsSpan(0, first.ExportWithPrivateKey(exported)));
        PrivateFile.WriteAtomically(Data.WorkerCaCertificateFile, first.CertificatePem);

        second.CertificatePem.ShouldBe(first.CertificatePem);
        var server = second.IssueServerCertificate(["cavra.internal", "10.0.0.7", ""], Now);
        using var certificate = X509Certificate2.CreateFromPem(server.CertificatePem, server.KeyPem);
        certificate.MatchesHostname("127.0.0.1").ShouldBeTrue();
        certificate.MatchesHostname("cavra.internal").ShouldBeTrue();
        certificate.MatchesHostname("10.0.0.7").ShouldBeTrue();
        IsTrustedForUsage(certificate, Data.WorkerCaCertificateFile, "1.3.6.1.5.5.7.3.1").ShouldBeTrue();
    }

    [Theory]
    [InlineData("")]
    [InlineData("not a name")]
    [InlineData("a_b..c")]
    public void IssueServerCertificate_InvalidHostName_CoversRemainingNames(string name)
    {
        using var authority = WorkerCertificateAuthority.Create(Now);
        using var server = X509Certificate2.CreateFromPem(authority.IssueServerCertificate([name, "cavra.internal"], Now).CertificatePem);
        server.MatchesHostname("cavra.internal").ShouldBeTrue();
        server.MatchesHostname("localhost").ShouldBeTrue();
    }

    [Fact]
    public void FromCertificate_NoTenant_ReturnsNull()
    {
        using var authority = WorkerCertificateAuthority.Create(Now);
        var server = authority.IssueServerCertificate([], Now);
        using var certificate = X509Certificate2.CreateFromPem(server.CertificatePem);

        WorkerCertificateSubject.FromCertificate(certificate).ShouldBeNull();
    }

    private static JsonDocument DecodeJwtSegment(string text) => JsonDocument.Parse(Base64Url.DecodeFromChars(text));

    private static ECDsa ParseJwksPublicKey(string jwks)
    {
        using var json = JsonDocument.Parse(jwks);
        var key = json.RootElement.GetProperty("keys")[0];
        var point = new ECPoint
        {
            X = Base64Url.DecodeFromChars(key.GetProperty("x").GetString()),
            Y = Base64Url.DecodeFromChars(key.GetProperty("y").GetString()),
        };
        return ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = point });
    }

    private static bool IsTrustedForUsage(X509Certificate2 certificate, string authorityPath, string usage)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(X509CertificateLoader.LoadCertificateFromFile(authorityPath));
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        chain.ChainPolicy.VerificationTime = Now.UtcDateTime;
        return chain.Build(certificate);
    }

    private sealed class FixedKeyTimeProvider(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}
