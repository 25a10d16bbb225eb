using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Tests the worker over real TLS, HTTP and WebSocket connections.</summary>
public sealed class WebSocketChannelTests : WorkerTestBase
{
    private WorkerCertificateAuthority _authority = null!;
    private WorkerPortStandIn? _server;

    public override ValueTask InitializeAsync()
    {
        _authority = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(Folder, "installation")), TimeProvider.System);
        return ValueTask.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        await StopWorkerAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        _authority.Dispose();
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Session_WebSocketDropped_DeliversAllOutput(bool useBatchProtocol)
    {
        await StartWorkerOverWebSocketAsync(useBatchProtocol);
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "seq 1 2000; while [ ! -e go ]; do sleep 0.05; done; echo grüße"));
        (await Orchestrator.AssignSessionAsync(assignment)).Ok.ShouldBeTrue();
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepOutputFrame>();
        await Orchestrator.DropConnectionAsync();
        await Orchestrator.WaitForConnectionAsync();
        Orchestrator.AcknowledgesOutput = true;
        await Orchestrator.DropConnectionAsync();
        await Orchestrator.WaitForConnectionAsync();
        await File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        result.Status.ShouldBe(StepOutcome.Succeeded, result.Detail);
        Orchestrator.GetOutput(OrchestratorStandIn.CreateCommand(assignment, 1)).ShouldBe(string.Concat(Enumerable.Range(1, 2000).Select(i => i + "\n")) + "grüße\n");
        Orchestrator.Registration!.WorkerId.ShouldBe("worker-1");
    }

    [Fact]
    public async Task D03_Register_CertificateOfAnotherWorker_FailsPermanently()
    {
        _server = await WorkerPortStandIn.StartAsync(Orchestrator, _authority, useBatchProtocol: true);
        await using var client = CreateClient("worker-2");
        var error = await Should.ThrowAsync<OrchestratorClientException>(() =>
            client.RegisterWorkerAsync(
                new()
                {
                    WorkerId = "worker-1",
                    Capabilities = [],
                    NetworkSegment = "x",
                    Environments = [],
                },
                CancellationToken.None
            )
        );
        (error.Code, error.IsPermanent).ShouldBe(("worker_mismatch", true));
    }

    [Fact]
    public async Task Register_ServerCertificateFromOtherCa_FailsAsUnreachable()
    {
        using var otherAuthority = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(Folder, "other")), TimeProvider.System);
        _server = await WorkerPortStandIn.StartAsync(Orchestrator, otherAuthority, useBatchProtocol: true);
        await using var client = CreateClient("worker-1");
        var error = await Should.ThrowAsync<OrchestratorClientException>(() =>
            client.RegisterWorkerAsync(
                new()
                {
                    WorkerId = "worker-1",
                    Capabilities = [],
                    NetworkSegment = "x",
                    Environments = [],
                },
                CancellationToken.None
            )
        );
        error.Code.ShouldBe("unreachable");
        Orchestrator.RegistrationCount.ShouldBe(0);
    }

    [Fact]
    public async Task Register_FirstServerDown_RetryUsesNextServer()
    {
        _server = await WorkerPortStandIn.StartAsync(Orchestrator, _authority, useBatchProtocol: true);
        // Nothing listens on port 1.
        await using var client = CreateClient("worker-1", new Uri("https://127.0.0.1:1"));
        var registration = new AgentRegistration { WorkerId = "worker-1", Capabilities = [], NetworkSegment = "x", Environments = [] };
        (await Should.ThrowAsync<OrchestratorClientException>(() => client.RegisterWorkerAsync(registration, CancellationToken.None))).Code.ShouldBe(
            "unreachable");

        await client.RegisterWorkerAsync(registration, CancellationToken.None);
        await using var link = await client.OpenChannelAsync(CancellationToken.None);

        Orchestrator.RegistrationCount.ShouldBe(1);
    }

    [Fact]
    public async Task Drain_OverHttp_UnregistersWorker()
    {
        await StartWorkerOverWebSocketAsync(useBatchProtocol: true);
        await Worker!.DrainAsync(CancellationToken.None).WaitAsync(OrchestratorStandIn.WaitTimeout);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    [Theory]
    [InlineData("{\"type\":\"no.such\"}")]
    [InlineData("{\"type\":\"session.cancel\"}")]
    [InlineData("[1]")]
    [InlineData("{\"type\":\"ack\",\"message_id\":\"a\",\"message_id\":\"b\"}")]
    [InlineData("not json")]
    public void ReadFrames_InvalidFrameInBatch_RejectsOnlyThatFrame(string invalidFrame)
    {
        var problems = new List<string>();
        var frames = FrameCodec.ReadFrames(
            System.Text.Encoding.UTF8.GetBytes(invalidFrame + "\n{\"type\":\"ack\",\"message_id\":\"m\",\"more\":1}\n"),
            isBatch: true,
            problems.Add
        );
        frames.OfType<AckFrame>().Single().MessageId.ShouldBe("m");
        problems.Count.ShouldBe(1);
    }

    private async Task StartWorkerOverWebSocketAsync(bool useBatchProtocol)
    {
        _server = await WorkerPortStandIn.StartAsync(Orchestrator, _authority, useBatchProtocol);
        await StartWorkerAsync(CreateClient("worker-1"));
    }

    private HttpOrchestratorClient CreateClient(string certificateName, params Uri[] precedingUrls)
    {
        var issued = _authority.IssueWorkerCertificate(certificateName, WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow);
        var (certificate, key) = (Path.Combine(Folder, "client.crt"), Path.Combine(Folder, "client.key"));
        File.WriteAllText(certificate, issued.CertificatePem);
        File.WriteAllText(key, issued.KeyPem);
        using var files = new CertificateFileMonitor(
            "worker",
            certificate,
            key,
            Path.Combine(Folder, "installation", "keys", "worker-ca.crt"),
            TimeProvider.System,
            _ => null
        );
        return new HttpOrchestratorClient("worker-1", [.. precedingUrls, _server!.Address], files.CreateTlsClientOptions(), TimeSpan.FromSeconds(5), problem =>
            Assert.Fail(problem)
        );
    }
}
