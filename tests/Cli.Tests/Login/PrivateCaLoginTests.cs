using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Keys;
using static Cavra.Actors.Cli.Tests.StandIn.ApiResponseSamples;

namespace Cavra.Actors.Cli.Tests.Login;

/// <summary>Tests <c>--ca-file</c> and the shared chain validator with real TLS handshakes.</summary>
public sealed class PrivateCaLoginTests
{
    private const string Me = """{"subject":"ann","tenant":"acme","roles":["operator"]}""";

    [Theory]
    [InlineData("intermediate", null)]
    [InlineData("bundle", null)]
    [InlineData("leaf", null)]
    [InlineData("none", "--ca-file FILE")]
    [InlineData("same name, other key", "cannot reach the server")]
    [InlineData("expired leaf", "NotTimeValid")]
    [InlineData("expired intermediate", "NotTimeValid")]
    [InlineData("issuer is no CA", "cannot reach the server")]
    [InlineData("client certificate", "NotValidForUsage")]
    [InlineData("other host", "RemoteCertificateNameMismatch")]
    public async Task Login_CaFile_TrustsOnlyValidChains(string situation, string? error)
    {
        using var root = Issue("root", null);
        using var issuer = Issue("issuer", root, isCa: situation != "issuer is no CA", isExpired: situation == "expired intermediate");
        using var other = Issue("issuer", root);
        using var leaf = Issue("server", issuer, isCa: false, situation == "expired leaf", situation);
        await using var api = (await StandInApi.StartAsync(leaf)).AddResponse("GET /api/v1/me", Me);
        using var cli = new CliTestHarness { Input = "token" };
        cli.WithVariable("HOME", cli.Folder).WriteFile("ca.pem", situation switch
        {
            "bundle" => root.ExportCertificatePem() + "\n" + issuer.ExportCertificatePem(),
            "leaf" => leaf.ExportCertificatePem(),
            "same name, other key" => other.ExportCertificatePem(),
            _ => issuer.ExportCertificatePem(),
        });
        string[] options = situation == "none" ? [] : ["--ca-file", "ca.pem"];

        (await cli.RunAsync(["login", api.Address, "--with-token", .. options])).ShouldBe(error is null ? 0 : 1, cli.Error);

        cli.Error.ShouldContain(error ?? "");
        api.Requests.Count.ShouldBe(error is null ? 1 : 0);
    }

    /// <summary>Errors above the configured CA are ignored, so they must not hide one below it.</summary>
    [Theory]
    [InlineData(true, X509ChainStatusFlags.NoError)]
    [InlineData(false, X509ChainStatusFlags.NotSignatureValid)]
    public void ChainErrors_BadSignatureAboveIntermediate_StillChecksTheLeaf(bool isLeafGenuine, X509ChainStatusFlags expected)
    {
        using var root = Issue("root", null);
        using var otherRoot = Issue("root", null);
        using var upper = Issue("upper", root);
        using var issuer = Issue("issuer", upper);
        using var otherIssuer = Issue("issuer", upper);
        using var leaf = Issue("server", isLeafGenuine ? issuer : otherIssuer, isCa: false);
        using var presented = new X509Chain();
        presented.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        presented.ChainPolicy.ExtraStore.AddRange(new[] { upper, otherRoot });

        CertificateChainValidator.GetChainErrors(leaf, presented, [issuer]).ShouldBe(expected);
    }

    [Fact]
    public async Task SavedCa_IsUsedForRefreshWebSocketTokenVariableAndNextLogin()
    {
        using var root = Issue("root", null);
        using var leaf = Issue("server", root, isCa: false);
        await using var api = await StandInApi.StartAsync(leaf);
        ProviderQuirkTests.AddProvider(api)
            .AddResponse("POST /token", """{"access_token":"a","refresh_token":"r","expires_in":1}""")
            .AddResponse("GET /api/v1/me", Me)
            .AddResponse("GET /api/v1/executions/7", BuildSession("executing", lastEvent: 0))
            .AddEventScript(async socket =>
            {
                await socket.SendAsync(BuildEvent(1, "session.completed", """{"to":"completed"}"""));
                await socket.WaitForCloseAsync();
            });
        using var cli = new CliTestHarness();
        var file = cli.WithVariable("HOME", cli.Folder).WriteFile("ca.pem", root.ExportCertificatePem());
        (await cli.RunAsync("login", api.Address, "--ca-file", file)).ShouldBe(0, cli.Error);
        await File.WriteAllTextAsync(file, "not a certificate");

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("login")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("whoami", "--api", api.Address, "--token", "t")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("login", "--ca-file", file)).ShouldBe(2);

        api.Requests.ShouldContain(r => r.Body.Contains("refresh_token=r"));
        cli.Error.ShouldContain("contains no PEM certificate");
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isCa = true, bool isExpired = false, string flaw = "")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuerKey = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(flaw == "other host" ? IPAddress.IPv6Loopback : IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        if (flaw == "client certificate") request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], false));
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(issuerKey ?? key), now.AddDays(-2),
            now.AddDays(isExpired ? -1 : 1), RandomNumberGenerator.GetBytes(8));
        return certificate.CopyWithPrivateKey(key);
    }
}
