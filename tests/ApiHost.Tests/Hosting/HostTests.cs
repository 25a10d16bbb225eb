using System.Net;
using System.Net.Sockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Testing.Keys;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class HostTests
{
    [Fact]
    public async Task StartedHost_LeavesWhatClientsNeed_AndKeysSurviveARestart()
    {
        await using var host = await TestHost.Start(new() { ["WORKERS"] = "2" });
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

        (await host.Client(dev.Tokens["other_tenant"]).Get("/api/v1/executions")).Status.ShouldBe(200);
        foreach (var name in dev.Tokens.Keys) (await host.Client(dev.Tokens[name]).Get("/api/v1/workers")).Status.ShouldBe(200, name);
    }

    [Fact]
    public async Task D08_SubjectOverItsRate_Is429WithRetryAfter_OthersAreNotTouched()
    {
        await using var host = await TestHost.Start(new() { ["API:RATE_LIMIT"] = "1", ["API:BURST"] = "5" });
        var greedy = host.Client(host.Token("greedy", "demo", "viewer"));
        var sameSubject = host.Client(host.Token("greedy", "demo", "viewer", "operator"));
        for (var i = 0; i < 5; i++) (await greedy.Get("/api/v1/workers")).Status.ShouldBe(200);
        var refused = await greedy.Get("/api/v1/workers");
        refused.ShouldBeProblem(429, "rate_limited");
        int.Parse(refused.Headers["Retry-After"]).ShouldBeGreaterThan(0);
        (await sameSubject.Get("/api/v1/workers")).Status.ShouldBe(429);
        (await host.Client(host.Token("modest", "demo", "viewer")).Get("/api/v1/workers")).Status.ShouldBe(200);
        (await host.Client(host.Token("greedy", "other", "viewer")).Get("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ClockOffset_MovesTheEndOfTokens()
    {
        await using var host = await TestHost.Start(new() { ["CLOCK_OFFSET"] = "+3h" });
        (
            await host.Client(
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
                .Get("/api/v1/workers")
        ).ShouldBeProblem(401, "unauthorized");
        (await host.Client(host.Api.DevFile.Tokens["viewer"]).Get("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task StoppingHost_ClosesSocketsWith1001_AndTakesItsAddressBack()
    {
        var host = await TestHost.Start();
        var tenant = new Tenant(host, "demo");
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        var worker = await tenant.Worker();
        using var reader = await EventReader.Open(host, id, tenant.Viewer.Token);
        (await reader.Next()).ShouldNotBeNull();
        var devFile = host.Data.DevFilePath;
        var stopping = host.DisposeAsync();
        while (await reader.Next() is not null)
        {
            // Drain the events that were already in flight.
        }

        reader.CloseCode.ShouldBe(1001);
        await reader.Socket.CloseOutputAsync(System.Net.WebSockets.WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        (await worker.Closed()).Code.ShouldBe(1001);
        await worker.DisposeAsync();
        await stopping;
        File.Exists(devFile).ShouldBeFalse();
    }

    [Fact]
    public async Task BusyPort_SaysWhichSettingHelps()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        foreach (var (setting, variable) in new[] { ("API_PORT", "CAVRA_API_PORT"), ("AGENT_PORT", "CAVRA_AGENT_PORT") })
        {
            var error = await Should.ThrowAsync<Exception>(() => TestHost.Start(new() { [setting] = $"{port}" }));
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
    public void WrongSetting_IsNamed(string key, string value, string variable)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build();
        Should.Throw<SettingException>(() => ApiSettings.Read(configuration, "/tmp")).Message.ShouldContain(variable);
    }

    [Fact]
    public void ClockOffsetWithARealIssuer_IsRefused()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("CLOCK_OFFSET", "+1h"), new("JWKS", "/etc/jwks.json")]).Build();
        Should.Throw<SettingException>(() => ApiSettings.Read(configuration, "/tmp")).Message.ShouldContain("CAVRA_CLOCK_OFFSET");
    }

    [Fact]
    public async Task JwksThatCannotBeRead_IsSaid()
    {
        var error = await Should.ThrowAsync<InvalidOperationException>(() => TestHost.Start(new() { ["JWKS"] = "/nonexistent/jwks.json" }));
        error.Message.ShouldContain("CAVRA_JWKS");
    }

    [Fact]
    public void UnknownArgumentOrMissingFile_IsSaid()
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
    public void DevelopmentTokens_StayOnThisMachine_UnlessSomebodySaysSo(string address, string? jwks, string? anywhere, bool allowed)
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
    public async Task HostThatListensEverywhere_TellsItsOwnClientsAnAddressThatAnswers()
    {
        await using var host = await TestHost.Start(
            new()
            {
                ["API_ADDRESS"] = "0.0.0.0",
                ["AGENT_ADDRESS"] = "0.0.0.0",
                ["API:DEVELOPMENT_ISSUER_ANYWHERE"] = "true",
            }
        );
        host.Address.Host.ShouldBe("127.0.0.1");
        host.AgentAddress.Host.ShouldBe("127.0.0.1");
        (await host.Client(host.Api.DevFile.Tokens["viewer"]).Get("/api/v1/workers")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task CasOfOnesOwn_TakeTheWorkersThatTheySigned_AndNoOther()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-ca-").FullName;
        using var own = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "pki")), TimeProvider.System);
        using var next = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "next")), TimeProvider.System);
        using var other = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(folder, "other")), TimeProvider.System);
        var port = own.IssueServerCertificate(["agents.example"], DateTimeOffset.UtcNow);
        var (certificate, key, authority) = (Path.Combine(folder, "port.crt"), Path.Combine(folder, "port.key"), Path.Combine(folder, "ca.crt"));
        await File.WriteAllTextAsync(certificate, port.CertificatePem);
        await File.WriteAllTextAsync(key, port.KeyPem);
        await File.WriteAllTextAsync(authority, own.CertificatePem + next.CertificatePem);
        await using var host = await TestHost.Start(
            new()
            {
                ["AGENT_TLS:CERT"] = certificate,
                ["AGENT_TLS:KEY"] = key,
                ["AGENT_TLS:CA"] = authority,
            }
        );
        host.Api.DevFile.AgentCa.ShouldBe(authority);
        File.Exists(host.Data.SealedWorkerCaFile).ShouldBeFalse("the host needs no CA key, so it makes none");
        (await Register(own, "own-ca-1")).ShouldBe(200);
        (await Register(next, "own-ca-2")).ShouldBe(200);
        await Should.ThrowAsync<HttpRequestException>(() => Register(other, "own-ca-3"));
        Directory.Delete(folder, recursive: true);

        async Task<int> Register(WorkerCertificateAuthority signer, string worker)
        {
            var tls = TestWorker.TlsOf(own, signer.IssueWorkerCertificate(worker, "demo", DateTimeOffset.UtcNow));
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = tls }) { BaseAddress = host.AgentAddress };
            return (await new ApiClient(http).Post("/api/v1/agent/register", TestWorker.Registration())).Status;
        }
    }

    [Theory]
    [InlineData("CLUSTER:ROLE", "silo", "none", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ROLE", "worker", "none", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ROLE", "master", "postgres", "CAVRA_CLUSTER__ROLE")]
    [InlineData("CLUSTER:ADDRESS", "10.0.0.1", "postgres", "CAVRA_CLUSTER__TLS__CERT")]
    [InlineData("CLUSTER:TLS:KEY", "/dev/null", "postgres", "CAVRA_CLUSTER__TLS__CERT")]
    [InlineData("CLUSTER:DEAD_AFTER", "1s", "postgres", "CAVRA_CLUSTER__DEAD_AFTER")]
    public void ClusterMember_ThatCannotBeOne_SaysWhatToSet(string key, string value, string membership, string named)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("CLUSTER:MEMBERSHIP", membership), new("DATABASE", "Host=db"), new(key, value)])
            .Build();

        Should.Throw<SettingException>(() => ClusterSettings.FromConfiguration(configuration)).Message.ShouldContain(named);
    }

    [Theory]
    [InlineData("redis", null, "redis:6379", "CAVRA_DATABASE")]
    [InlineData("redis", "Host=db", null, "CAVRA_CLUSTER__REDIS")]
    [InlineData("postgres", null, null, "CAVRA_DATABASE")]
    [InlineData("zookeeper", "Host=db", null, "CAVRA_CLUSTER__MEMBERSHIP")]
    public void MembershipWithoutWhatItNeeds_IsSaid(string membership, string? database, string? redis, string variable)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("CLUSTER:MEMBERSHIP", membership), new("DATABASE", database), new("CLUSTER:REDIS", redis)])
            .Build();
        Should.Throw<SettingException>(() => ClusterSettings.FromConfiguration(configuration)).Message.ShouldContain(variable);
    }

    [Fact]
    public void ClusterSettingsText_LeavesThePasswordOut()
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
