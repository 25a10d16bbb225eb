using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.SignIn;

[Trait("Tier", "Slow")]
public sealed class IssuerCaTests : IDisposable
{
    private readonly string _caFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_caFile);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ProviderWithPrivateCertificate_WorksOnlyWithIssuerCa(bool isTrusted)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=provider", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(_caFile, certificate.ExportCertificatePem());
        await using var issuer = await OidcIssuerStandIn.StartAsync(certificate: certificate);
        await using var host = await TestApiServer.StartAsync(new Dictionary<string, string?>
        {
            ["JWKS"] = issuer.Address + "/jwks",
            ["ISSUER"] = issuer.Address,
            ["ISSUER_CA"] = isTrusted ? _caFile : null,
            ["CONSOLE:CLIENT_ID"] = "cavra-console",
        });
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        http.DefaultRequestHeaders.Authorization = new("Bearer", issuer.CreateAccessToken());

        using var me = await http.GetAsync(new Uri(host.Address, "/api/v1/me"));
        using var signIn = await http.GetAsync(new Uri(host.Address, "/auth/issuer"));

        (await me.Content.ReadAsStringAsync()).ShouldContain(isTrusted ? "otto" : "CAVRA_ISSUER_CA");
        signIn.Headers.Location!.OriginalString.ShouldStartWith(isTrusted ? issuer.Address + "/authorize" : "/?sign_in=issuer_untrusted");
    }
}
