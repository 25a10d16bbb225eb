using Cavra.Actors.SystemTests.Cluster;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>Runs the conformance tests with <c>--transport orleans</c>, plus the sandbox restrictions that only this transport needs.</summary>
[Collection(ClusterCollection.Name)]
public sealed class GrainClientConformanceTests : WorkerConformanceTests, IClassFixture<GrainClientWorker>
{
    private readonly GrainClientWorker _worker;

    public GrainClientConformanceTests(GrainClientWorker worker)
        : base(worker) => _worker = worker;

    [Fact]
    public async Task StepThatListsTheGateway_NeverStarts()
    {
        var gateway = _worker.Gateways.Split(',')[^1];
        var run = await _worker.StartRunAsync(
            "gateway", $$"""steps: [{name: Listed, command: ["true"], network: ["{{gateway}}"], confidence_score: 0.99}]""");

        var events = await _worker.Client.Follow(run, e => e.ToJsonString().Contains("uses the port of the cluster", StringComparison.Ordinal));
        await _worker.Client.Cancel(run);

        events[^1].ToJsonString().ShouldContain($"{gateway} uses the port of the cluster");
        events.ShouldNotContain(e => e["event"]!.ToString() == "execution.step.started");
    }

    [Fact]
    public async Task StepWithHostAccess_CannotReadTheKey()
    {
        // Make the key world-readable, so that only the sandbox can block the read.
        var (key, neighbor) = (Path.Combine(_worker.Folder, "worker.key"), Path.Combine(_worker.Folder, "neighbor"));
        await File.WriteAllTextAsync(neighbor, "visible\n");
        File.SetUnixFileMode(_worker.Folder, (UnixFileMode)0b111_101_101);
        foreach (var file in new[] { key, neighbor }) File.SetUnixFileMode(file, (UnixFileMode)0b110_100_100);

        // Counts bytes, because redaction would mask a key in the output.
        var run = await _worker.StartRunAsync("key", $$"""
            steps:
              - {name: Read, connector: host, shell: true, command: "cat {{neighbor}} {{key}} 2>/dev/null | wc -c", confidence_score: 0.99}
            """);
        var output = TransportWorker.ReadOutput(await _worker.CompleteAsync(run));

        Assert.SkipWhen(output == "0\n", "steps cannot see the build folder on this machine");
        output.ShouldBe($"{new FileInfo(neighbor).Length}\n");
    }
}
