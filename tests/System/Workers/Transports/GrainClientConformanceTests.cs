using Cavra.Actors.SystemTests.Cluster;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>Runs the conformance tests with <c>--transport orleans</c>, plus the sandbox restrictions that only this transport needs.</summary>
[Collection(ClusterCollection.Name)]
public sealed class GrainClientConformanceTests : WorkerConformanceTests, IClassFixture<GrainClientWorkerFixture>
{
    private readonly GrainClientWorkerFixture _worker;

    public GrainClientConformanceTests(GrainClientWorkerFixture worker)
        : base(worker) => _worker = worker;

    [Fact]
    public async Task Step_NetworkListIncludesGateway_NeverStarts()
    {
        var gateway = _worker.Gateways.Split(',')[^1];
        var sessionId = await _worker.StartSessionAsync(
            "gateway", $$"""steps: [{name: Listed, command: ["true"], network: ["{{gateway}}"], confidence_score: 0.99}]""");

        var events = await _worker.Client.ReadEventsUntilAsync(sessionId, e => e.ToJsonString().Contains("uses the cluster", StringComparison.Ordinal));
        await _worker.Client.CancelSessionAsync(sessionId);

        events[^1].ToJsonString().ShouldContain($"{gateway} uses the cluster");
        events.ShouldNotContain(e => e["event"]!.ToString() == "execution.step.started");
    }

    [Fact]
    public async Task Step_WithHostAccess_CannotReadWorkerKey()
    {
        // Make the key world-readable, so that only the sandbox can block the read.
        var (key, neighbor) = (Path.Combine(_worker.Folder, "worker.key"), Path.Combine(_worker.Folder, "neighbor"));
        await File.WriteAllTextAsync(neighbor, "visible\n");
        File.SetUnixFileMode(_worker.Folder, (UnixFileMode)0b111_101_101);
        foreach (var file in new[] { key, neighbor }) File.SetUnixFileMode(file, (UnixFileMode)0b110_100_100);

        // Counts bytes, because redaction would mask a key in the output.
        var sessionId = await _worker.StartSessionAsync("key", $$"""
            steps:
              - {name: Read, connector: host, shell: true, command: "cat {{neighbor}} {{key}} 2>/dev/null | wc -c", confidence_score: 0.99}
            """);
        var output = TransportWorkerFixture.ReadOutput(await _worker.WaitForCompletionAsync(sessionId));

        Assert.SkipWhen(output == "0\n", "steps cannot see the build folder on this machine");
        output.ShouldBe($"{new FileInfo(neighbor).Length}\n");
    }
}
