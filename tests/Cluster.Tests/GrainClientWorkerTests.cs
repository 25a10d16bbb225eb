using System.Net;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Silo.Workers;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.GrainClient;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Configuration;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>Tests the worker's real Orleans client against the production silo configuration on TestingHost.</summary>
public sealed class GrainClientWorkerTests(GatewayCluster gateway) : IClassFixture<GatewayCluster>
{
    private static readonly AgentRegistration Registration = new()
    {
        Capabilities = ["shell"],
        NetworkSegment = "local",
        Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
        Sandbox = ["dev-flex"],
    };

    private WholeCluster Cluster => gateway.Cluster;

    [Fact]
    public async Task Worker_CompletesARun_AndAnotherAfterItsSiloIsKilled()
    {
        await using var own = new GatewayCluster();
        await own.InitializeAsync();
        await using var server = CreateServer(own.Enroll("worker-a"));
        await server.RegisterWorkerAsync(Registration, default);
        await using var first = await server.OpenChannelAsync(default);
        await own.Cluster.StartRunAsync(1, Steps(2));
        await ServeRunAsync(first, 1);
        (await own.Cluster.UntilAsync(1, SessionState.Completed)).TransportChannel.ShouldBe(TransportChannel.Grain);
        var killed = server.Description;

        await own.Cluster.Servers.KillSiloAsync();
        await using var second = await ReconnectAsync(server);
        await own.Cluster.StartRunAsync(2, Steps(2));
        await ServeRunAsync(second, 2);

        (await own.Cluster.UntilAsync(2, SessionState.Completed)).WorkerId.ShouldBe(new("worker-a"));
        server.Description.ShouldNotBe(killed);
    }

    [Fact]
    public async Task Registration_TakesNameAndTenantFromTheCertificate()
    {
        await using var server = CreateServer(gateway.Enroll("claims", tenant: "other"));

        await server.RegisterWorkerAsync(Registration with { WorkerId = "somebody", Tenants = [Demo], InProcess = true }, default);

        var view = (await Cluster.Worker("claims").GetWorkerViewAsync()).ShouldNotBeNull();
        view.Tenants.ShouldBe([new("other")]);
        view.InProcess.ShouldBeFalse();
        (await Cluster.Worker("somebody").GetWorkerViewAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task EndpointOfAnotherWorker_IsRefused() =>
        (await FailToRegisterAsync(gateway.Enroll("mine") with { Worker = "theirs" })).Code.ShouldBe("worker_mismatch");

    [Fact]
    public async Task InvalidRequests_AreRefused_AndInvalidFramesAnswered()
    {
        await using var server = CreateServer(gateway.Enroll("invalid", tenant: "other"));
        Func<Task>[] requests =
        [
            () => server.RegisterWorkerAsync(Registration with { MaxConcurrency = 0 }, default),
            () => server.SendHeartbeatAsync(new() { CurrentLoad = -1 }, default),
            () => server.DownloadInputFileAsync(new(1), "../key", default),
            () => server.UploadArtifactChunkAsync(new(1), new(new string('a', 64), 1, -1, default), default),
            () => server.LeaseCredentialsAsync(new() { SessionId = new(1), AssignmentId = new("a"), StepNumber = 0, Attempt = 1 }, default),
        ];
        foreach (var request in requests) (await Should.ThrowAsync<OrchestratorClientException>(request)).Code.ShouldBe("validation_failed");

        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);
        await link.SendFramesAsync([new StepStartedFrame { SessionId = new(1), AssignmentId = new("a"), StepNumber = 0, Attempt = 1 }], default);

        var answer = await link.ReceiveFramesAsync(default).AsTask().WaitAsync(WholeCluster.Patience);
        answer.ShouldHaveSingleItem().ShouldBeOfType<AckFrame>().Code.ShouldBe("malformed_frame");
    }

    [Fact]
    public async Task OtherGrains_RejectAWorkersCalls_OnEverySilo()
    {
        var options = gateway.Enroll("curious");
        var address = new GatewayAddress("127.0.0.1", new IPEndPoint(IPAddress.Loopback, options.Gateways[0].Port));
        await using var connection = await GatewayConnection.OpenAsync(address, options, default);
        var names = Enumerable.Range(1, 24).Select(n => $"target-{n}").ToList();
        foreach (var name in names) await Cluster.Worker(name).GetWorkerViewAsync();
        IAgentWorker GetWorker(string name) => connection.Grains.GetGrain<IAgentWorker>(name);

        // A silo that is too busy to handle the first announcement learns the worker's ID in the background.
        await WholeCluster.Poller.UntilAsync(async () =>
        {
            var errors = await Task.WhenAll(names.Select(async name => await Record.ExceptionAsync(() => GetWorker(name).GetWorkerViewAsync())));
            return errors.All(error => error is UnauthorizedAccessException);
        });
    }

    [Fact]
    public async Task ExpiredOrForeignCertificate_CannotConnect()
    {
        using var foreign = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);

        (await FailToRegisterAsync(gateway.Enroll("expired", issuedAt: DateTimeOffset.UtcNow.AddDays(-366)))).Code.ShouldBe("unreachable");
        (await FailToRegisterAsync(gateway.Enroll("foreign", signer: foreign))).Code.ShouldBe("unreachable");
    }

    [Fact]
    public async Task RenewedCertificate_IsPresentedOnANewConnection()
    {
        var options = gateway.Enroll("renewed", tenant: "before");
        await using var server = CreateServer(options);
        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);

        gateway.Renew(options, tenant: "after");

        await Should.ThrowAsync<OrchestratorClientException>(() => link.ReceiveFramesAsync(default).AsTask().WaitAsync(WholeCluster.Patience));
        await server.RegisterWorkerAsync(Registration, default);
        (await Cluster.Worker("renewed").GetWorkerViewAsync()).ShouldNotBeNull().Tenants.ShouldBe([new("after")]);
    }

    [Fact]
    public async Task RemovedCa_DisconnectsItsWorkers()
    {
        await using var own = new GatewayCluster();
        await own.InitializeAsync();
        await using var server = CreateServer(own.Enroll("locked-out"));
        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);
        using var replacement = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);

        own.ReplaceWorkerAuthority(replacement);

        await Should.ThrowAsync<OrchestratorClientException>(() => link.ReceiveFramesAsync(default).AsTask().WaitAsync(WholeCluster.Patience));
        (await Should.ThrowAsync<OrchestratorClientException>(() => server.RegisterWorkerAsync(Registration, default))).Code.ShouldBe("unreachable");
    }

    [Fact]
    public async Task SiloWithoutTheSetting_DoesNotAcceptWorkers()
    {
        await using var own = new GatewayCluster { AcceptsWorkers = false };
        await own.InitializeAsync();

        (await FailToRegisterAsync(own.Enroll("unwanted"))).Message.ShouldContain("CAVRA_CLUSTER__ACCEPT_WORKERS=true");
    }

    [Fact]
    public void AcceptingWorkers_WithoutClusterTls_OrWithOneCaForBoth_IsAStartupError()
    {
        var settings = gateway.CreateSettings();
        (settings["DATABASE"], settings["CLUSTER:ROLE"], settings["AGENT_TLS:CA"]) = ("Host=unused", "silo", settings["CLUSTER:TLS:CA"]);
        var sharedCa = ReadCluster(settings);
        var certificates = ClusterTlsConfigurator.FromFiles(sharedCa.Tls!);
        using var files = certificates.Files;

        Should.Throw<SettingException>(() => new GatewayCertificates(certificates, sharedCa.WorkerGateway!)).Message.ShouldContain("separate CAs");
        Should.Throw<SettingException>(() => ReadCluster(settings.Where(s => !s.Key.StartsWith("CLUSTER:TLS", StringComparison.Ordinal))))
            .Message.ShouldStartWith("CAVRA_CLUSTER__ACCEPT_WORKERS requires TLS");
    }

    private static ClusterSettings ReadCluster(IEnumerable<KeyValuePair<string, string>> settings) =>
        ClusterSettings.FromConfiguration(new ConfigurationBuilder().AddInMemoryCollection(settings!).Build());

    private static GrainOrchestratorClient CreateServer(GrainClientOptions options) =>
        new(new GatewayClient(options), ChannelPingDefaults.Interval, problem => Assert.Fail(problem));

    private static async Task<OrchestratorClientException> FailToRegisterAsync(GrainClientOptions options)
    {
        await using var server = CreateServer(options);
        return await Should.ThrowAsync<OrchestratorClientException>(() => server.RegisterWorkerAsync(Registration, default));
    }

    private static async Task<IWorkerLink> ReconnectAsync(GrainOrchestratorClient server)
    {
        IWorkerLink? link = null;
        await WholeCluster.Poller.UntilAsync(async () => await Record.ExceptionAsync(async () =>
        {
            await server.RegisterWorkerAsync(Registration, default);
            link = await server.OpenChannelAsync(default);
        }) is not OrchestratorClientException);
        return link.ShouldNotBeNull();
    }

    /// <summary>Accepts a run and reports success for each step, until the server ends the assignment.</summary>
    private static async Task ServeRunAsync(IWorkerLink link, long run)
    {
        using var timeout = new CancellationTokenSource(WholeCluster.Patience);
        while (true)
        {
            foreach (var frame in (await link.ReceiveFramesAsync(timeout.Token)).OfType<SessionFrame>().Where(frame => frame.SessionId.Value == run))
            {
                if (frame is CancelFrame) return;
                await link.SendFramesAsync(RobotWorker.CreateReplies(frame), timeout.Token);
            }
        }
    }
}
