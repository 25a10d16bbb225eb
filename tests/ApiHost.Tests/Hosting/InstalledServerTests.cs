using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests the settings that <c>cavra setup</c> writes: HTTPS, named admins and the initial preset.</summary>
[Trait("Tier", "Slow")]
public sealed class InstalledServerTests : IDisposable
{
    private const string Issuer = "https://login.example";
    private readonly RSA _key = RSA.Create(2048);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-installed-").FullName;

    public void Dispose()
    {
        _key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Https_RenewedFile_ServesNewCertificateAndKeepsOtherPorts()
    {
        var file = Path.Combine(_folder, "server.pem");
        var first = WriteCertificate(file);
        await using var host = await TestApiServer.StartAsync(
            new() { ["API_TLS:CERT"] = file, ["API_TLS:KEY"] = file, ["API_TLS:ADDRESS"] = "127.0.0.1", ["API_TLS:PORT"] = "0" });
        var url = host.Api.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Last();

        new Uri(url).ShouldNotBe(host.WorkerAddress);
        (await GetStatusAsync(url + "/healthz", first)).ShouldBe(HttpStatusCode.OK);
        (await GetStatusAsync(url + "/metrics", first)).ShouldBe(HttpStatusCode.NotFound);
        (await host.CreateClient(null).GetAsync("/metrics")).Status.ShouldBe(200);

        var renewed = WriteCertificate(file);
        host.Api.Services.GetServices<CertificateFileMonitor>().Single(m => m.Name == "api_port").CheckForRenewal();

        (await GetStatusAsync(url + "/healthz", renewed)).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task NamedAdmins_FirstSignIn_BindsSubjectAndFindsInitialPreset()
    {
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["JWKS"] = WriteJwks(),
            ["ISSUER"] = Issuer,
            ["CLAIMS:SUBJECT"] = "name",
            ["CLAIMS:DEFAULT_TENANT"] = "acme",
            ["ADMIN_TENANT"] = "acme",
            ["ADMINS"] = "Ann@example.com,s-bob,eve@contoso.example",
            ["INITIAL_PRESET"] = "team",
            ["ADMINS_ARE_AUDITORS"] = "true",
            ["CLI:CLIENT_ID"] = "cli",
            ["PERSON_CLIENTS"] = "portal",
        });
        (string Claims, bool IsAdmin)[] signIns =
        [
            ("'sub':'s0','name':'x','email':'ann@example.com','email_verified':false", false),
            ("'sub':'s0','name':'x','email':'ann@example.com'", false),
            ("'sub':'s0','name':'ann@example.com','email':'x@example.com','email_verified':true", false),
            ("'sub':'s1','name':'ann','email':'ann@example.com','email_verified':true,'tenant':'other'", false),
            ("'sub':'s1','name':'ann','email':'ann@example.com','email_verified':true", true),
            ("'sub':'s2','name':'ann','email':'ann@example.com','email_verified':true", false),
            ("'sub':'s1','name':'ann','email':'ANN@example.com','email_verified':true", true),
            ("'sub':'s-bob','name':'bob'", true),
            ("'sub':'s3','name':'s-bob'", false),
            ("'sub':'s4','name':'eve@contoso.example'", true),
        ];

        foreach (var (claims, isAdmin) in signIns)
        {
            var response = await host.CreateClient(CreateToken(claims)).GetAsync("/api/v1/policy/preset");
            response.Status.ShouldBe(isAdmin ? 200 : 403, claims);
            if (isAdmin) response["current"].GetString().ShouldBe("team");
        }

        (await host.QueryScalarAsync("SELECT string_agg(actor, ',' ORDER BY at) FROM audit_log WHERE action IN ('policy.preset', 'admin.bind')"))
            .ShouldBe("system,ann,bob,eve@contoso.example");
        var person = host.CreateClient(CreateToken("'sub':'s-bob','name':'bob','azp':'cli'"));
        var unlisted = host.CreateClient(CreateToken("'sub':'s-bob','name':'bob','azp':'self-registered'"));
        var vote = new { step_number = 1, approved = true };
        (await person.GetAsync("/api/v1/audit")).Status.ShouldBe(200);
        (await person.PostAsync("/api/v1/executions/1/approve", vote)).Status.ShouldBe(404);
        (await unlisted.PostAsync("/api/v1/executions/1/approve", vote)).ShouldBeProblem(403, "person_required")
            ["detail"].GetString().ShouldMention("self-registered ... CAVRA_PERSON_CLIENTS");
        var listed = host.CreateClient(CreateToken("'sub':'s-bob','name':'bob','azp':'portal'"));
        (await listed.PostAsync("/api/v1/executions/1/approve", vote)).Status.ShouldBe(404);
        var idToken = host.CreateClient(CreateToken("'sub':'s-bob','name':'bob','at_hash':'x'"));
        (await idToken.PostAsync("/api/v1/executions/1/approve", vote)).ShouldBeProblem(403, "person_required");
        (await person.GetAsync("/api/v1/diagnostics"))["checks"].ToString().ShouldNotContain("CAVRA_AGENTS__UNLISTED_CLIENTS");
    }

    /// <summary>Like an upgraded installation, this server activates no preset.</summary>
    [Fact]
    public async Task ProviderWithoutInitialPreset_HasTheHostAuditRunbook_AndChecksOwners()
    {
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["JWKS"] = WriteJwks(),
            ["ISSUER"] = Issuer,
            ["CLAIMS:DEFAULT_TENANT"] = "acme",
            ["RUNBOOKS"] = "",
        });
        var admin = host.CreateClient(CreateToken("'sub':'s-ann','roles':['admin']"));
        var olga = host.CreateClient(CreateToken("'sub':'s-olga','email':'olga@example.com','email_verified':true,'roles':['approver']"));
        Task<TestApiResponse> PutAsync(string owner) => admin.PutAsync("/api/v1/accounts/ci", new { kind = "account", owner });
        async Task<string?> GetWarningAsync() => (await admin.GetAsync("/api/v1/accounts/ci/owner"))["warning"].GetString();

        (await admin.GetAsync("/api/v1/runbooks"))["items"].EnumerateArray().Select(runbook => runbook.GetProperty("runbook_id").GetString())
            .ShouldBe(["rb-host-logins"]);
        (await PutAsync("olga@example.com")).Status.ShouldBe(201);
        (await GetWarningAsync()).ShouldMention("No one ... olga@example.com");
        (await olga.GetAsync("/api/v1/me")).Status.ShouldBe(200);
        (await GetWarningAsync()).ShouldMention("olga@example.com ... s-olga");
        (await PutAsync("s-olga")).Status.ShouldBe(200);
        (await GetWarningAsync()).ShouldBeNull();
        (await PutAsync("Olga@example.com"))["errors"].GetProperty("owner").ToString().ShouldContain("s-olga");
    }

    [Theory]
    [InlineData("oid", "id-new")]
    [InlineData("preferred_username", "new@contoso.example")]
    public async Task Entra_RenameOrSwitchOfClaim_KeepsEachPersonsSubject(string claim, string newcomer)
    {
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["JWKS"] = WriteJwks(),
            ["ISSUER"] = Issuer,
            ["CLAIMS:SUBJECT"] = claim,
            ["CLAIMS:DEFAULT_TENANT"] = "acme",
            ["ADMIN_TENANT"] = "acme",
            ["ADMINS"] = "New@contoso.example",
        });
        await host.QueryScalarAsync(
            "INSERT INTO directory_subjects (tenant_id, subject, roles, seen_at) VALUES ('acme', 'ann@contoso.example', '{}', now()) RETURNING subject");
        (string Id, string Name, string Subject)[] signIns =
        [
            ("id-ann", "ann", "ann@contoso.example"),
            ("id-ann", "ann.renamed", "ann@contoso.example"),
            ("id-successor", "ann", "id-successor"),
            ("id-new", "new", newcomer),
        ];

        foreach (var (id, name, subject) in signIns)
            (await SignIn(id, name).GetAsync("/api/v1/me"))["subject"].GetString().ShouldBe(subject);

        (await SignIn("id-new", "new").GetAsync("/api/v1/policy/preset")).Status.ShouldBe(200);
        (await host.QueryScalarAsync("SELECT string_agg(name, ',') FROM person_names WHERE subject = 'ann@contoso.example'"))
            .ShouldBe("ann.renamed@contoso.example");

        TestApiClient SignIn(string id, string name) =>
            host.CreateClient(CreateToken($"'sub':'s-{id}','tid':'t','oid':'{id}','preferred_username':'{name}@contoso.example','roles':['viewer']"));
    }

    [Theory]
    [InlineData("API_TLS:CERT=a", "CAVRA_API_TLS__KEY")]
    [InlineData("API_TLS:CERT=a|API_TLS:KEY=b", "CAVRA_API_TLS__ADDRESS")]
    [InlineData("INITIAL_PRESET=loose", "CAVRA_INITIAL_PRESET")]
    [InlineData("JWKS=keys.json|ADMINS=ann", "CAVRA_ADMIN_TENANT")]
    public void Read_InvalidSettings_NamesTheSetting(string settings, string expected)
    {
        var values = settings.Split('|').Select(s => s.Split('=')).ToDictionary(s => s[0], s => (string?)s[1]);
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();

        Should.Throw<SettingException>(() => ApiSettings.Read(configuration, _folder)).Setting.ShouldBe(expected);
    }

    private static string WriteCertificate(string file)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(file, certificate.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem());
        return certificate.Thumbprint;
    }

    private static async Task<HttpStatusCode> GetStatusAsync(string url, string thumbprint)
    {
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate?.GetCertHashString() == thumbprint;
        using var http = new HttpClient(handler);
        using var response = await http.GetAsync(new Uri(url), TestContext.Current.CancellationToken);
        return response.StatusCode;
    }

    private string WriteJwks()
    {
        var (key, jwks) = (_key.ExportParameters(includePrivateParameters: false), Path.Combine(_folder, "jwks.json"));
        File.WriteAllText(jwks, $$"""
            {"keys":[{"kty":"RSA","use":"sig","kid":"k1","n":"{{Base64Url.EncodeToString(key.Modulus)}}","e":"{{Base64Url.EncodeToString(key.Exponent)}}"}]}
            """);
        return jwks;
    }

    private string CreateToken(string claims)
    {
        var input = Encode("{'alg':'RS256','typ':'JWT','kid':'k1'}") + "."
            + Encode($"{{'iss':'{Issuer}','aud':'cavra','exp':{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 600},{claims}}}");
        return input + "." + Base64Url.EncodeToString(
            _key.SignData(Encoding.ASCII.GetBytes(input), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
    }
}
