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
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Tests the worker's real Orleans client against the production silo configuration on TestingHost.</summary>
public sealed class GrainClientWorkerTests(GatewayClusterFixture gateway) : IClassFixture<GatewayClusterFixture>
{
    private static readonly AgentRegistration Registration = new()
    {
        Capabilities = ["shell"],
        NetworkSegment = "local",
        Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
        Sandbox = ["dev-flex"],
    };

    private ClusterTestHarness Cluster => gateway.Cluster;

    [Fact]
    public async Task Worker_SiloKilled_ReconnectsAndCompletesNextSession()
    {
        await using var isolated = new GatewayClusterFixture();
        await isolated.InitializeAsync();
        await using var server = CreateOrchestratorClient(isolated.EnrollWorker("worker-a"));
        await server.RegisterWorkerAsync(Registration, default);
        await using var first = await server.OpenChannelAsync(default);
        await isolated.Cluster.StartSessionAsync(1, Steps(2));
        await ServeSessionAsync(first, 1);
        (await isolated.Cluster.WaitForStateAsync(1, SessionState.Completed)).TransportChannel.ShouldBe(TransportChannel.Grain);
        var killedGateway = server.Description;

        await isolated.Cluster.Servers.KillSiloAsync();
        await using var second = await ReconnectAsync(server);
        await isolated.Cluster.StartSessionAsync(2, Steps(2));
        await ServeSessionAsync(second, 2);

        (await isolated.Cluster.WaitForStateAsync(2, SessionState.Completed)).WorkerId.ShouldBe(new("worker-a"));
        server.Description.ShouldNotBe(killedGateway);
    }

    [Fact]
    public async Task Assignment_LargePlan_ArrivesCompressedAndComplete()
    {
        await using var client = new GatewayClient(gateway.EnrollWorker("compressing"));
        await client.RegisterWorkerAsync(Registration with { Capabilities = ["compressing", SessionPlan.CompressedPlanCapability] }, default);
        var channelId = await client.OpenChannelAsync(default);
        var plan = Steps(SessionPlan.LongPlanThreshold) with { Requirements = new() { Capabilities = ["compressing"] } };

        await Cluster.StartSessionAsync(1, plan);

        var message = await ClusterTestHarness.Poller.ReadUntilAsync(
            () => client.ReceiveFramesAsync(channelId, ChannelPingDefaults.Interval, default), bytes => bytes.Length > 0);
        Encoding.UTF8.GetString(message).ShouldContain("\"compressed_steps\"");
        FrameCodec.ReadFrames(message, isBatch: true, problem => Assert.Fail(problem)).OfType<AssignFrame>().ShouldHaveSingleItem()
            .RunbookSteps.Select(step => step.Digest).ShouldBe(plan.Steps.Select(step => step.Digest));
    }

    [Fact]
    public async Task RegisterWorker_UsesNameAndTenantFromCertificate()
    {
        await using var server = CreateOrchestratorClient(gateway.EnrollWorker("claims", tenant: "other"));

        await server.RegisterWorkerAsync(Registration with { WorkerId = "somebody", Tenants = [Demo], InProcess = true }, default);

        var view = (await Cluster.GetWorkerGrain("claims").GetWorkerViewAsync()).ShouldNotBeNull();
        view.Tenants.ShouldBe([new("other")]);
        view.InProcess.ShouldBeFalse();
        (await Cluster.GetWorkerGrain("somebody").GetWorkerViewAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task RegisterWorker_NameDiffersFromCertificate_IsRejected() =>
        (await AssertRegistrationFailsAsync(gateway.EnrollWorker("mine") with { Worker = "theirs" })).Code.ShouldBe("worker_mismatch");

    [Fact]
    public async Task Gateway_InvalidRequestsAndFrames_ReturnErrorCodes()
    {
        await using var server = CreateOrchestratorClient(gateway.EnrollWorker("invalid", tenant: "other"));
        Func<Task>[] requests =
        [
            () => server.RegisterWorkerAsync(Registration with { MaxConcurrency = 0 }, default),
            () => server.SendHeartbeatAsync(new() { CurrentLoad = -1 }, default),
            () => server.AccessSavedObjectAsync(new(Kubernetes.SavedObjectAction.LoadChunk, new(1), 1, 0, []), default),
            () => server.UploadArtifactChunkAsync(new(1), new(new string('a', 64), 1, -1, default), default),
            () => server.LeaseCredentialsAsync(new() { SessionId = new(1), AssignmentId = new("a"), StepNumber = 0, Attempt = 1 }, default),
        ];
        foreach (var request in requests) (await Should.ThrowAsync<OrchestratorClientException>(request)).Code.ShouldBe("validation_failed");

        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);
        await link.SendFramesAsync([new StepStartedFrame { SessionId = new(1), AssignmentId = new("a"), StepNumber = 0, Attempt = 1 }], default);

        var replies = await link.ReceiveFramesAsync(default).AsTask().WaitAsync(ClusterTestHarness.WaitTimeout);
        replies.ShouldHaveSingleItem().ShouldBeOfType<AckFrame>().Code.ShouldBe("malformed_frame");
    }

    [Fact]
    public async Task GrainCall_FromWorkerToOtherGrain_IsRejectedOnEverySilo()
    {
        var options = gateway.EnrollWorker("curious");
        var address = new GatewayAddress("127.0.0.1", new IPEndPoint(IPAddress.Loopback, options.Gateways[0].Port));
        await using var connection = await GatewayConnection.OpenAsync(address, options, default);
        var names = Enumerable.Range(1, 24).Select(n => $"target-{n}").ToList();
        foreach (var name in names) await Cluster.GetWorkerGrain(name).GetWorkerViewAsync();
        IAgentWorker GetWorker(string name) => connection.Grains.GetGrain<IAgentWorker>(name);

        // A silo that is too busy to handle the first announcement learns the worker's ID in the background.
        await ClusterTestHarness.Poller.UntilAsync(async () =>
        {
            var errors = await Task.WhenAll(names.Select(async name => await Record.ExceptionAsync(() => GetWorker(name).GetWorkerViewAsync())));
            return errors.All(error => error is UnauthorizedAccessException);
        });
    }

    [Fact]
    public async Task AbortConnection_SocketAlreadyDisposed_DoesNotThrow()
    {
        var options = gateway.EnrollWorker("disposed");
        DisposedSocketFactory sockets = null!;
        void ConfigureServices(IServiceCollection services)
        {
            options.ConfigureServices!(services);
            var network = services.Last(service => service.IsKeyedService && service.ServiceType == typeof(IConnectionFactory));
            sockets = new DisposedSocketFactory((IConnectionFactory)network.KeyedImplementationInstance!);
            services.AddKeyedSingleton<IConnectionFactory>(network.ServiceKey, sockets);
        }

        var address = new GatewayAddress("127.0.0.1", new IPEndPoint(IPAddress.Loopback, options.Gateways[0].Port));
        await using var connection = await GatewayConnection.OpenAsync(address, options with { ConfigureServices = ConfigureServices }, default);

        Should.NotThrow(connection.Abort);

        (sockets.HasThrown, connection.Closed.IsCompleted).ShouldBe((true, true));
    }

    [Fact]
    public async Task RegisterWorker_ExpiredOrForeignCertificate_CannotConnect()
    {
        using var foreign = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);

        (await AssertRegistrationFailsAsync(gateway.EnrollWorker("expired", issuedAt: DateTimeOffset.UtcNow.AddDays(-366)))).Code.ShouldBe("unreachable");
        (await AssertRegistrationFailsAsync(gateway.EnrollWorker("foreign", signer: foreign))).Code.ShouldBe("unreachable");
    }

    [Fact]
    public async Task Worker_CertificateRenewed_ReconnectsWithNewCertificate()
    {
        var options = gateway.EnrollWorker("renewed", tenant: "before");
        await using var server = CreateOrchestratorClient(options);
        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);

        gateway.RenewCertificate(options, tenant: "after");

        await Should.ThrowAsync<OrchestratorClientException>(
            () => link.ReceiveFramesAsync(default).AsTask().WaitAsync(ClusterTestHarness.WaitTimeout));
        await server.RegisterWorkerAsync(Registration, default);
        (await Cluster.GetWorkerGrain("renewed").GetWorkerViewAsync()).ShouldNotBeNull().Tenants.ShouldBe([new("after")]);
    }

    [Fact]
    public async Task Gateway_WorkerCaReplaced_DisconnectsWorkers()
    {
        await using var isolated = new GatewayClusterFixture();
        await isolated.InitializeAsync();
        await using var server = CreateOrchestratorClient(isolated.EnrollWorker("locked-out"));
        await server.RegisterWorkerAsync(Registration, default);
        await using var link = await server.OpenChannelAsync(default);
        using var replacement = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);

        isolated.ReplaceWorkerAuthority(replacement);

        await Should.ThrowAsync<OrchestratorClientException>(
            () => link.ReceiveFramesAsync(default).AsTask().WaitAsync(ClusterTestHarness.WaitTimeout));
        (await Should.ThrowAsync<OrchestratorClientException>(() => server.RegisterWorkerAsync(Registration, default))).Code.ShouldBe("unreachable");
    }

    [Fact]
    public async Task RegisterWorker_AcceptWorkersDisabled_IsRejected()
    {
        await using var isolated = new GatewayClusterFixture { AcceptsWorkers = false };
        await isolated.InitializeAsync();

        (await AssertRegistrationFailsAsync(isolated.EnrollWorker("unwanted"))).Message.ShouldContain("CAVRA_CLUSTER__ACCEPT_WORKERS=true");
    }

    [Fact]
    public void AcceptWorkers_NoClusterTlsOrSharedCa_FailsAtStartup()
    {
        var settings = gateway.CreateSettings();
        (settings["DATABASE"], settings["CLUSTER:ROLE"], settings["AGENT_TLS:CA"]) = ("Host=unused", "silo", settings["CLUSTER:TLS:CA"]);
        var sharedCa = ReadClusterSettings(settings);
        var certificates = ClusterTlsConfigurator.FromFiles(sharedCa.Tls!);
        using var files = certificates.Files;

        Should.Throw<SettingException>(() => new GatewayCertificates(certificates, sharedCa.WorkerGateway!)).Message.ShouldContain("separate CAs");
        Should.Throw<SettingException>(() => ReadClusterSettings(settings.Where(s => !s.Key.StartsWith("CLUSTER:TLS", StringComparison.Ordinal))))
            .Message.ShouldStartWith("CAVRA_CLUSTER__ACCEPT_WORKERS requires TLS");
    }

    private static ClusterSettings ReadClusterSettings(IEnumerable<KeyValuePair<string, string>> settings) =>
        ClusterSettings.FromConfiguration(new ConfigurationBuilder().AddInMemoryCollection(settings!).Build());

    private static GrainOrchestratorClient CreateOrchestratorClient(GrainClientOptions options) =>
        new(new GatewayClient(options), ChannelPingDefaults.Interval, problem => Assert.Fail(problem));

    private static async Task<OrchestratorClientException> AssertRegistrationFailsAsync(GrainClientOptions options)
    {
        await using var server = CreateOrchestratorClient(options);
        return await Should.ThrowAsync<OrchestratorClientException>(() => server.RegisterWorkerAsync(Registration, default));
    }

    private static async Task<IWorkerLink> ReconnectAsync(GrainOrchestratorClient server)
    {
        IWorkerLink? link = null;
        await ClusterTestHarness.Poller.UntilAsync(async () => await Record.ExceptionAsync(async () =>
        {
            await server.RegisterWorkerAsync(Registration, default);
            link = await server.OpenChannelAsync(default);
        }) is not OrchestratorClientException);
        return link.ShouldNotBeNull();
    }

    /// <summary>Accepts a run and reports success for each step, until the server ends the assignment.</summary>
    private static async Task ServeSessionAsync(IWorkerLink link, long sessionId)
    {
        using var timeout = new CancellationTokenSource(ClusterTestHarness.WaitTimeout);
        while (true)
        {
            foreach (var frame in (await link.ReceiveFramesAsync(timeout.Token)).OfType<SessionFrame>()
                .Where(frame => frame.SessionId.Value == sessionId))
            {
                if (frame is CancelFrame) return;
                await link.SendFramesAsync(FakeClusterWorker.CreateReplies(frame), timeout.Token);
            }
        }
    }
}
