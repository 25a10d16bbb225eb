using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Testing.Keys;

namespace Cavra.Actors.Cli.Tests.Workers;

public sealed class WorkerCommandTests
{
    private const string WorkerJson = """
        {"worker_id":"w 1","state":"draining","reason":"maintenance","capabilities":["shell","ssh"],"environments":["dev","prod"],"network_segment":"local","max_concurrency":4,"current_load":1,
         "sessions":[7],"last_heartbeat_at":"2026-01-02T03:04:05.678Z","registered_at":"2026-01-02T03:04:05.678Z","version":"0.1.0","transport":"websocket","sandbox":["dev-flex"],"assignments":[{"assignment_id":"asg-7-1","session_id":7,"running":true}]}
        """;

    [Fact]
    public async Task WorkerList_PrintsLoadAndCapabilities()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/workers", $$"""{"items":[{{WorkerJson}}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("worker", "list", "--state", "draining")).ShouldBe(0, cli.Error);

        api.Requests.Single().Path.ShouldBe("/api/v1/workers?limit=200&state=draining");
        cli.Out.ShouldContain("1/4");
        cli.Out.ShouldContain("shell, ssh");
    }

    [Theory]
    [InlineData("table", 400, false)]
    [InlineData("wide", 400, true)]
    [InlineData("table", null, true)]
    public async Task WorkerList_ManyCapabilities_AbbreviatesOnlyOnTerminal(string format, int? width, bool listsAll)
    {
        var builtIn = WorkerCapabilityResolver.BuiltInCapabilities.Select(capability => capability.Name).ToList();
        var worker = WorkerJson.Replace("""["shell","ssh"]""", JsonSerializer.Serialize(builtIn.Append("own")), StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/workers", $$"""{"items":[{{worker}}]}""");
        using var cli = new CliTestHarness(api) { Width = width };

        (await cli.RunAsync("worker", "list", "-o", format)).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("own");
        cli.Out.Contains(builtIn[^1], StringComparison.Ordinal).ShouldBe(listsAll);
        cli.Out.Contains($"(+{builtIn.Count - 3})", StringComparison.Ordinal).ShouldBe(!listsAll);
    }

    [Theory]
    [InlineData("drain")]
    [InlineData("undrain")]
    [InlineData("unregister")]
    public async Task WorkerDrainUndrainOrUnregister_SendsReason(string verb)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse($"POST /api/v1/workers/w 1/{verb}", WorkerJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("worker", verb, "w 1", "--reason", "kernel update")).ShouldBe(0, cli.Error);

        api.Requests.Single().Body.ShouldBe("""{"reason":"kernel update"}""");
        cli.Out.ShouldContain("asg-7-1: run 7, running a step");
    }

    [Fact]
    public async Task WorkerUnregister_WithoutReason_Succeeds()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/workers/w 1/unregister", WorkerJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("worker", "unregister", "w 1")).ShouldBe(0, cli.Error);

        api.Requests.Single().Body.ShouldBe("{}");
    }

    [Theory]
    [InlineData(null, "demo")]
    [InlineData("acme", "acme")]
    public async Task WorkerEnroll_WritesKeyAndCertificateFromDevelopmentCa(string? tenant, string expectedTenant)
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        using var authority = TestCertificateAuthority.LoadOrCreate(data, TimeProvider.System);

        (
            await cli.RunAsync(["worker", "enroll", "db-worker-1", "--out", "keys", .. tenant is null ? Array.Empty<string>() : ["--tenant", tenant]])
        ).ShouldBe(0, cli.Error);

        var folder = Path.Combine(cli.Folder, "keys");
        using var certificate = X509Certificate2.CreateFromPemFile(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        WorkerCertificateSubject.FromCertificate(certificate).ShouldBe(new WorkerCertificateSubject("db-worker-1", expectedTenant));
        File.ReadAllText(Path.Combine(folder, "ca.crt")).ShouldBe(authority.CertificatePem);
        (await cli.RunAsync("worker", "enroll", "db-worker-2", "--out", "keys")).ShouldBe(2, "an existing key is not replaced");
    }

    [Fact]
    public async Task WorkerEnroll_SealedCa_RequiresInstallationKey()
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        data.EnsureCreated();
        PrivateFile.CreateFolder(data.KeysDirectory);
        using var authority = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);
        var exported = new byte[WorkerCertificateAuthority.MaxExportBytes];
        using var key = new InstallationKeyRing(TestInstallationKey.CreateFile(data.InstallationKeyPath), isConfigured: false);
        key.LoadKeys();
        var name = SealedValueName.ForInstallation(SealedValueKinds.WorkerAuthority, 1);
        SealedRowFile.Write(
            data.SealedWorkerCaFile, key.Encrypt(key.NewestKeyId, name, exported.AsSpan(0, authority.ExportWithPrivateKey(exported))), keyFile: null);
        PrivateFile.WriteAtomically(data.WorkerCaCertificateFile, authority.CertificatePem);

        (await cli.RunAsync("worker", "enroll", "w1", "--out", "keys")).ShouldBe(0, cli.Error);

        using var issued = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(Path.Combine(cli.Folder, "keys", "worker.crt")));
        LoadedCertificate.FromPem(issued.ExportCertificatePem(), await File.ReadAllTextAsync(Path.Combine(cli.Folder, "keys", "worker.key")), authority.CertificatePem)
            .IsPeerTrusted(issued, "1.3.6.1.5.5.7.3.2").ShouldBeTrue();
        TestInstallationKey.CreateFile(data.InstallationKeyPath);
        (await cli.RunAsync("worker", "enroll", "w2", "--out", "more")).ShouldBe(1);
        cli.Error.ShouldContain(data.InstallationKeyPath);
    }

    [Fact]
    public async Task WorkerEnroll_NoTenantOption_UsesTenantFromToken()
    {
        using var cli = new CliTestHarness();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        using var authority = TestCertificateAuthority.LoadOrCreate(data, TimeProvider.System);
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(data);
        cli.WithVariable("CAVRA_TOKEN", issuer.CreateToken(new DevelopmentTokenRequest { Subject = "ann", Tenant = "acme" }, TimeProvider.System));

        (await cli.RunAsync("worker", "enroll", "w1", "--out", "keys")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("for tenant acme");
    }

    [Theory]
    [InlineData("../w1")]
    [InlineData("-w")]
    [InlineData("a/b")]
    [InlineData("w\n1")]
    public async Task WorkerEnroll_InvalidName_ExitsWith2(string name)
    {
        using var cli = new CliTestHarness();
        using var authority = TestCertificateAuthority.LoadOrCreate(DataDirectory.FromConfiguredPath(null, cli.Folder), TimeProvider.System);

        (await cli.RunAsync("worker", "enroll", "--out", "keys", "--", name)).ShouldBe(2);

        Directory.Exists(Path.Combine(cli.Folder, "keys")).ShouldBeFalse();
    }
}
