using System.Net;
using System.Net.Sockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class ApiServerTests
{
    [Fact]
    public async Task Start_DevelopmentServer_WritesPrivateDevFileAndWorkerCertificates()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["WORKERS"] = "2" });
        var dev = DevFile.Read(host.Data.DevFilePath).ShouldNotBeNull();
        File.GetUnixFileMode(host.Data.DevFilePath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        foreach (var path in new[] { dev.AgentCa, dev.Jwks, dev.DataDir, dev.Logs, dev.Pids })
            Path.IsPathFullyQualified(path).ShouldBeTrue(path);
        dev.Tokens.Keys.ShouldBe([
            "admin",
            "admin2",
            "all_roles",
            "approver",
            "approver2",
            "auditor",
            "operator",
            "operator2",
            "operator_approver",
            "other_tenant",
            "viewer",
        ]);
        dev.Database.ShouldNotBeNullOrEmpty();
        for (var n = 1; n <= 2; n++)
        {
            foreach (var file in new[] { "worker.key", "worker.crt", "ca.crt" })
                File.GetUnixFileMode(Path.Combine(host.Data.GetWorkerDirectory($"local-{n}"), file)).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        (await host.CreateClient(dev.Tokens["other_tenant"]).GetAsync("/api/v1/executions")).Status.ShouldBe(200);
        foreach (var name in dev.Tokens.Keys) (await host.CreateClient(dev.Tokens[name]).GetAsync("/api/v1/workers")).Status.ShouldBe(200, name);
    }

    [Fact]
    public async Task D08_RateLimit_SubjectOverLimit_Returns429ForThatSubjectOnly()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["API:RATE_LIMIT"] = "1", ["API:BURST"] = "5" });
        var greedy = host.CreateClient(host.CreateToken("greedy", "demo", "viewer"));
        var sameSubject = host.CreateClient(host.CreateToken("greedy", "demo", "viewer", "operator"));
        for (var i = 0; i < 5; i++) (await greedy.GetAsync("/api/v1/workers")).Status.ShouldBe(200);
        // A permit returns each second, so any single request can pass. The subject's other token must not have its own five.
        var poller = new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(1));
        var refused = await poller.ReadUntilAsync(() => greedy.GetAsync("/api/v1/workers"), response => response.Status != 200);
        var others = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => sameSubject.GetAsync("/api/v1/workers")));
        refused.ShouldBeProblem(429, "rate_limited");
        int.Parse(refused.Headers["Retry-After"]).ShouldBeGreaterThan(0);
        others.ShouldContain(response => response.Status == 429);
        (await host.CreateClient(host.CreateToken("modest", "demo", "viewer")).GetAsync("/api/v1/workers")).Status.ShouldBe(200);
        (await host.CreateClient(host.CreateToken("greedy", "other", "viewer")).GetAsync("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ClockOffset_Set_ShiftsTokenExpiry()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["CLOCK_OFFSET"] = "+3h" });
        (
            await host.CreateClient(
                    host.Issuer.CreateToken(
                        new DevelopmentTokenRequest
                        {
                            Subject = "s",
                            Tenant = "demo",
                            Roles = ["viewer"],
                            ExpiresIn = TimeSpan.FromHours(1),
                        },
                        TimeProvider.System
                    )
                )
                .GetAsync("/api/v1/workers")
        ).ShouldBeProblem(401, "unauthorized");
        (await host.CreateClient(host.Api.DevFile.Tokens["viewer"]).GetAsync("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Stop_OpenSockets_ClosesThemWith1001AndDeletesDevFile()
    {
        var host = await TestApiServer.StartAsync();
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var worker = await tenant.ConnectWorkerAsync();
        using var reader = await EventSocketClient.ConnectAsync(host, id, tenant.Viewer.Token);
        (await reader.ReadNextEventAsync()).ShouldNotBeNull();
        var devFile = host.Data.DevFilePath;
        var stopping = host.DisposeAsync();
        while (await reader.ReadNextEventAsync() is not null)
        {
            // Drain the events that were already in flight.
        }

        reader.CloseCode.ShouldBe(1001);
        await reader.Socket.CloseOutputAsync(System.Net.WebSockets.WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        (await worker.WaitForCloseAsync()).Code.ShouldBe(1001);
        await worker.DisposeAsync();
        await stopping;
        File.Exists(devFile).ShouldBeFalse();
    }

    [Fact]
    public async Task Start_PortInUse_ErrorNamesSetting()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        foreach (var (setting, variable) in new[] { ("API_PORT", "CAVRA_API_PORT"), ("AGENT_PORT", "CAVRA_AGENT_PORT") })
        {
            var error = await Should.ThrowAsync<Exception>(() => TestApiServer.StartAsync(new() { [setting] = $"{port}" }));
            var settings = new ApiSettings
            {
                Data = new DataDirectory("/tmp"),
                ApiPort = setting == "API_PORT" ? port : 0,
                WorkerPortNumber = setting == "AGENT_PORT" ? port : 0,
            };
            ApiStartupErrorFormatter.FormatKnownError(error, settings).ShouldNotBeNull().ShouldContain(variable);
        }
    }

    [Theory]
    [InlineData("API_PORT", "http", "CAVRA_API_PORT")]
    [InlineData("API_PORT", "70000", "CAVRA_API_PORT")]
    [InlineData("WORKERS", "-1", "CAVRA_WORKERS")]
    [InlineData("CLOCK_OFFSET", "later", "CAVRA_CLOCK_OFFSET")]
    [InlineData("API:RATE_LIMIT", "0", "CAVRA_API__RATE_LIMIT")]
    [InlineData("METRICS_ADDRESS", "here", "CAVRA_METRICS_ADDRESS")]
    [InlineData("API_ADDRESS", "everywhere", "CAVRA_API_ADDRESS")]
    [InlineData("AGENT_ADDRESS", "eth0", "CAVRA_AGENT_ADDRESS")]
    [InlineData("AGENT_TLS:CERT", "/nonexistent.crt", "CAVRA_AGENT_TLS__KEY")]
    public void ReadSettings_InvalidValue_ErrorNamesVariable(string key, string value, string variable)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build();
        Should.Throw<SettingException>(() => ApiSettings.Read(configuration, "/tmp")).Message.ShouldContain(variable);
    }

    [Fact]
    public void ReadSettings_ClockOffsetWithExternalIssuer_Throws()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("CLOCK_OFFSET", "+1h"), new("JWKS", "/etc/jwks.json")]).Build();
        Should.Throw<SettingException>(() => ApiSettings.Read(configuration, "/tmp")).Message.ShouldContain("CAVRA_CLOCK_OFFSET");
    }

    [Fact]
    public async Task Start_UnreadableJwks_ErrorNamesSetting()
    {
        var error = await Should.ThrowAsync<InvalidOperationException>(() => TestApiServer.StartAsync(new() { ["JWKS"] = "/nonexistent/jwks.json" }));
        error.Message.ShouldContain("CAVRA_JWKS");
    }

    [Fact]
    public void LoadConfiguration_UnknownArgumentOrMissingFile_ErrorNamesIt()
    {
        Should.Throw<SettingException>(() => ServerConfiguration.Load(["--confg", "x"])).Message.ShouldContain("--confg");
        Should
            .Throw<SettingException>(() => ServerConfiguration.Load(["--config", "/nonexistent.json"]))
            .Message.ShouldContain("/nonexistent.json");
    }

    [Theory]
    [InlineData("0.0.0.0", null, null, false)]
    [InlineData("192.0.2.7", null, null, false)]
    [InlineData("127.0.0.1", null, null, true)]
    [InlineData("0.0.0.0", "/etc/jwks.json", null, true)]
    [InlineData("0.0.0.0", null, "true", true)]
    public void ReadSettings_DevelopmentIssuerOnNonLoopbackAddress_RequiresOptIn(string address, string? jwks, string? anywhere, bool allowed)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("API_ADDRESS", address), new("JWKS", jwks), new("API:DEVELOPMENT_ISSUER_ANYWHERE", anywhere)])
            .Build();
        if (allowed)
            ApiSettings.Read(configuration, "/tmp").ApiAddress.ToString().ShouldBe(address);
        else
            Should.Throw<SettingException>(() => ApiSettings.Read(configuration, "/tmp")).Message.ShouldContain("CAVRA_JWKS");
    }

    [Fact]
    public async Task Start_WildcardAddress_AdvertisesLoopbackToLocalClients()
    {
        await using var host = await TestApiServer.StartAsync(
            new()
            {
                ["API_ADDRESS"] = "0.0.0.0",
                ["AGENT_ADDRESS"] = "0.0.0.0",
                ["API:DEVELOPMENT_ISSUER_ANYWHERE"] = "true",
            }
        );
        host.Address.Host.ShouldBe("127.0.0.1");
        host.WorkerAddress.Host.ShouldBe("127.0.0.1");
        (await host.CreateClient(host.Api.DevFile.Tokens["viewer"]).GetAsync("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task WorkerPort_CustomCas_AcceptOnlyWorkersTheySigned()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-ca-").FullName;
        using var primaryCa = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "pki")), TimeProvider.System);
        using var secondaryCa = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "next")), TimeProvider.System);
        using var untrustedCa = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "other")), TimeProvider.System);
        var portCertificate = primaryCa.IssueServerCertificate(["agents.example"], DateTimeOffset.UtcNow);
        var (certificate, key, authority) = (Path.Combine(folder, "port.crt"), Path.Combine(folder, "port.key"), Path.Combine(folder, "ca.crt"));
        await File.WriteAllTextAsync(certificate, portCertificate.CertificatePem);
        await File.WriteAllTextAsync(key, portCertificate.KeyPem);
        await File.WriteAllTextAsync(authority, primaryCa.CertificatePem + secondaryCa.CertificatePem);
        await using var host = await TestApiServer.StartAsync(
            new()
            {
                ["AGENT_TLS:CERT"] = certificate,
                ["AGENT_TLS:KEY"] = key,
                ["AGENT_TLS:CA"] = authority,
            }
        );
        host.Api.DevFile.AgentCa.ShouldBe(authority);
        File.Exists(host.Data.SealedWorkerCaFile).ShouldBeFalse("the host needs no CA key, so it makes none");
        (await RegisterWorkerAsync(primaryCa, "own-ca-1")).ShouldBe(200);
        (await RegisterWorkerAsync(secondaryCa, "own-ca-2")).ShouldBe(200);
        await Should.ThrowAsync<HttpRequestException>(() => RegisterWorkerAsync(untrustedCa, "own-ca-3"));
        Directory.Delete(folder, recursive: true);

        async Task<int> RegisterWorkerAsync(WorkerCertificateAuthority signer, string workerId)
        {
            var tls = TestWorker.CreateTlsOptions(primaryCa, signer.IssueWorkerCertificate(workerId, "demo", DateTimeOffset.UtcNow));
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = tls }) { BaseAddress = host.WorkerAddress };
            return (await new TestApiClient(http).PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration())).Status;
        }
    }

    [Theory]
    [InlineData("CLUSTER:ROLE", "silo", "none", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ROLE", "worker", "none", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ROLE", "master", "postgres", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ADDRESS", "10.0.0.1", "postgres", "CAVRA_CLUSTER__TLS__CERT")]
    [InlineData("CLUSTER:TLS:KEY", "/dev/null", "postgres", "CAVRA_CLUSTER__TLS__CERT")]
    [InlineData("CLUSTER:DEAD_AFTER", "1s", "postgres", "CAVRA_CLUSTER__DEAD_AFTER")]
    public void ClusterSettings_InvalidMemberSetting_ErrorNamesVariable(string key, string value, string membership, string variable)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("CLUSTER:MEMBERSHIP", membership), new("DATABASE", "Host=db"), new(key, value)])
            .Build();

        Should.Throw<SettingException>(() => ClusterSettings.FromConfiguration(configuration)).Message.ShouldContain(variable);
    }

    [Theory]
    [InlineData("redis", null, "redis:6379", "CAVRA_DATABASE")]
    [InlineData("redis", "Host=db", null, "CAVRA_CLUSTER__REDIS")]
    [InlineData("postgres", null, null, "CAVRA_DATABASE")]
    [InlineData("zookeeper", "Host=db", null, "CAVRA_CLUSTER__MEMBERSHIP")]
    public void ClusterSettings_InvalidOrIncompleteMembership_ErrorNamesVariable(string membership, string? database, string? redis, string variable)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("CLUSTER:MEMBERSHIP", membership), new("DATABASE", database), new("CLUSTER:REDIS", redis)])
            .Build();
        Should.Throw<SettingException>(() => ClusterSettings.FromConfiguration(configuration)).Message.ShouldContain(variable);
    }

    [Fact]
    public void ClusterSettings_ToString_OmitsRedisPassword()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([
                new("CLUSTER:MEMBERSHIP", "redis"),
                new("DATABASE", "Host=db"),
                new("CLUSTER:REDIS", "redis:6379,password=planted-secret"),
            ])
            .Build();
        var settings = ClusterSettings.FromConfiguration(configuration);
        settings.RedisConnectionString.ShouldNotBeNull().ShouldContain("planted-secret");
        settings.ToString().ShouldNotContain("planted-secret");
    }
}
