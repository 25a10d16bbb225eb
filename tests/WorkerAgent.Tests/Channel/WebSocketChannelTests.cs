using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Tests the worker over real TLS, HTTP and WebSocket connections.</summary>
public sealed class WebSocketChannelTests : AgentFixture
{
    private WorkerCertificateAuthority _authority = null!;
    private KestrelStandIn? _server;

    public override ValueTask InitializeAsync()
    {
        _authority = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(Folder, "installation")), TimeProvider.System);
        return ValueTask.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        await Stop();
        if (_server is not null)
            await _server.DisposeAsync();
        _authority.Dispose();
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Session_OverTheWire_SurvivesALostChannel(bool batch)
    {
        await StartOverTheWire(batch);
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "seq 1 2000; while [ ! -e go ]; do sleep 0.05; done; echo grüße"));
        (await Orchestrator.Assign(assignment)).Ok.ShouldBeTrue();
        Orchestrator.AcknowledgesOutput = false;
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepOutputFrame>();
        await Orchestrator.Cut();
        await Orchestrator.Connected();
        Orchestrator.AcknowledgesOutput = true;
        await Orchestrator.Cut();
        await Orchestrator.Connected();
        await File.WriteAllTextAsync(Path.Combine(WorkFolder(1), "go"), "");
        var result = await Orchestrator.Next<StepResultFrame>();
        result.Status.ShouldBe(StepOutcome.Succeeded, result.Detail);
        Orchestrator.Output(StandIn.Command(assignment, 1)).ShouldBe(string.Concat(Enumerable.Range(1, 2000).Select(i => i + "\n")) + "grüße\n");
        Orchestrator.Registration!.WorkerId.ShouldBe("worker-1");
    }

    [Fact]
    public async Task D03_CertificateOfAnotherWorker_IsAFinalRefusal()
    {
        _server = await KestrelStandIn.Start(Orchestrator, _authority, batch: true);
        await using var server = Client("worker-2");
        var error = await Should.ThrowAsync<OrchestratorClientException>(() =>
            server.RegisterWorkerAsync(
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
    public async Task OrchestratorOfAnotherAuthority_IsNotTrusted()
    {
        using var other = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(Folder, "other")), TimeProvider.System);
        _server = await KestrelStandIn.Start(Orchestrator, other, batch: true);
        await using var server = Client("worker-1");
        var error = await Should.ThrowAsync<OrchestratorClientException>(() =>
            server.RegisterWorkerAsync(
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
        Orchestrator.Registrations.ShouldBe(0);
    }

    [Fact]
    public async Task SeveralHosts_TheFirstIsDead_TheNextTryIsAtTheOther()
    {
        _server = await KestrelStandIn.Start(Orchestrator, _authority, batch: true);
        // Nothing listens on port 1.
        await using var server = Client("worker-1", new Uri("https://127.0.0.1:1"));
        var registration = new AgentRegistration { WorkerId = "worker-1", Capabilities = [], NetworkSegment = "x", Environments = [] };
        (await Should.ThrowAsync<OrchestratorClientException>(() => server.RegisterWorkerAsync(registration, CancellationToken.None))).Code.ShouldBe(
            "unreachable");

        await server.RegisterWorkerAsync(registration, CancellationToken.None);
        await using var link = await server.OpenChannelAsync(CancellationToken.None);

        Orchestrator.Registrations.ShouldBe(1);
    }

    [Fact]
    public async Task Unregister_OverTheWire_Leaves()
    {
        await StartOverTheWire(batch: true);
        await Agent!.DrainAsync(CancellationToken.None).WaitAsync(StandIn.Generous);
        Orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    [Theory]
    [InlineData("{\"type\":\"no.such\"}")]
    [InlineData("{\"type\":\"session.cancel\"}")]
    [InlineData("[1]")]
    [InlineData("{\"type\":\"ack\",\"message_id\":\"a\",\"message_id\":\"b\"}")]
    [InlineData("not json")]
    public void Frame_ThatIsNone_IsRefusedAndTheOthersCount(string bad)
    {
        var problems = new List<string>();
        var frames = FrameCodec.ReadFrames(
            System.Text.Encoding.UTF8.GetBytes(bad + "\n{\"type\":\"ack\",\"message_id\":\"m\",\"more\":1}\n"),
            isBatch: true,
            problems.Add
        );
        frames.OfType<AckFrame>().Single().MessageId.ShouldBe("m");
        problems.Count.ShouldBe(1);
    }

    private async Task StartOverTheWire(bool batch)
    {
        _server = await KestrelStandIn.Start(Orchestrator, _authority, batch);
        await Start(Client("worker-1"));
    }

    private HttpOrchestratorClient Client(string certificateOf, params Uri[] before)
    {
        var issued = _authority.IssueWorkerCertificate(certificateOf, WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow);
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
        return new HttpOrchestratorClient("worker-1", [.. before, _server!.Address], files.CreateTlsClientOptions(), TimeSpan.FromSeconds(5), problem =>
            Assert.Fail(problem)
        );
    }
}
