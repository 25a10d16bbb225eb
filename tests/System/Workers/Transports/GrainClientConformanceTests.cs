using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>Runs the conformance tests with <c>--transport orleans</c>, plus tests that only this transport needs.</summary>
[Collection(ClusterCollection.Name)]
public sealed class GrainClientConformanceTests : WorkerConformanceTests, IClassFixture<GrainClientWorkerFixture>
{
    private readonly GrainClientWorkerFixture _worker;

    public GrainClientConformanceTests(GrainClientWorkerFixture worker)
        : base(worker) => _worker = worker;

    [SshHostsFact]
    public async Task SharedLogin_InvestigationClosed_ClosesOnlyItsLogin()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("sharing"));
        var driver = await AddHostForWorkerAsync(hosts, "sharing");
        await driver.RunCliAsync("investigate", "GRAIN-OPEN", "--env", "dev");
        await driver.RunCliAsync("investigate", "GRAIN-CLOSED", "--env", "dev");
        var kept = await driver.GetPortAsync("GRAIN-OPEN", "sharing");
        var closed = await driver.OpenSharedLoginAsync("GRAIN-CLOSED", "sharing");

        await driver.RunCliAsync("investigate", "GRAIN-CLOSED", "--close", "done");

        await SshConnectionProbe.WaitUntilClosedAsync(hosts["sharing"].Address, closed);
        // The heartbeat that closed one login listed both, so this shows that confirmations reach the worker.
        (await driver.GetPortAsync("GRAIN-OPEN", "sharing")).ShouldBe(kept);
        await driver.RunCliAsync("investigate", "GRAIN-OPEN", "--close", "done");
        await driver.RunCliAsync("host", "remove", "sharing", "--as", "admin");
    }

    [SshHostsFact]
    public async Task LargePlan_SentCompressed_RunsEveryStep()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("large"));
        var driver = await AddHostForWorkerAsync(hosts, "large");
        // A plan is compressed if its steps and their hosts total more than 200 (SessionPlan.IsLarge).
        var numbers = Enumerable.Range(1, 101).ToList();
        var steps = numbers.Select(n => $"{{name: Step {n}, hosts: large, command: [echo, line-{n}], confidence_score: 0.99}}");

        var sessionId = await _worker.StartSessionAsync("large", $"steps: [{string.Join(", ", steps)}]");

        TransportWorkerFixture.ReadOutput(await _worker.WaitForCompletionAsync(sessionId))
            .ShouldBe(string.Concat(numbers.Select(n => $"line-{n}\n")));
        await driver.RunCliAsync("host", "remove", "large", "--as", "admin");
    }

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

    /// <summary>Adds a host whose key only this worker can use, so that the cluster's other workers do not get its commands.</summary>
    private async Task<SharedLoginDriver> AddHostForWorkerAsync(SshHostFixture hosts, string name)
    {
        var driver = new SharedLoginDriver(_worker.Cluster.Data);
        await driver.PutKeyAsync("cred-" + name, hosts.KeyFile, capability: _worker.Name);
        await driver.AddHostAsync(name, hosts[name], "cred-" + name);
        return driver;
    }
}
