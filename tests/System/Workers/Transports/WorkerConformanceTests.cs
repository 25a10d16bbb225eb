using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>Verifies the behavior that a worker must have on every transport. Each transport has a subclass.</summary>
public abstract class WorkerConformanceTests(TransportWorker worker)
{
    private SessionClient Client => worker.Client;

    [Fact]
    public async Task Registration_TakesTheTenantFromTheCertificate()
    {
        var view = await worker.WaitForAsync(w => w["transport"] is not null);
        using var otherTenant = worker.Cluster.Client("other_tenant");
        using var hidden = await otherTenant.GetAsync(new Uri($"/api/v1/workers/{worker.Name}", UriKind.Relative));

        view["transport"]!.ToString().ShouldBe(worker.IsGrainClient ? "grain" : "websocket");
        hidden.StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Orleans_IsLoadedOnlyForItsTransport()
    {
        var mappings = await File.ReadAllTextAsync($"/proc/{worker.Process.Id}/maps");

        mappings.Contains("/Orleans.Core", StringComparison.Ordinal).ShouldBe(worker.IsGrainClient);
    }

    [Fact]
    public async Task SecondKeyForTheSameName_IsRefused()
    {
        var folder = Directory.CreateDirectory(Path.Combine(worker.Folder, "second")).FullName;
        await worker.EnrollAsync(folder);

        var second = worker.Launch(folder, "second");
        var error = await second.StandardError.ReadToEndAsync().WaitAsync(TransportWorker.Timeout);
        await second.WaitForExitAsync().WaitAsync(TransportWorker.Timeout);

        error.ShouldContain("worker_mismatch");
        second.ExitCode.ShouldBe(1);
    }

    [Fact]
    public async Task Output_ArrivesCompleteAndInOrder()
    {
        var run = await worker.StartRunAsync("output", """steps: [{name: Count, command: [seq, "60000"], confidence_score: 0.99}]""");

        TransportWorker.ReadOutput(await worker.CompleteAsync(run)).ShouldBe(string.Concat(Enumerable.Range(1, 60_000).Select(n => $"{n}\n")));
    }

    [Fact]
    public async Task CriticalStep_RunsAfterItsApproval()
    {
        var run = await worker.StartRunAsync("approval", "steps: [{name: Gated, command: [echo, approved], critical: true, confidence_score: 0.99}]");
        TransportWorker.ReadOutput(await Client.FollowTo(run, "approval.requested")).ShouldBeEmpty();

        await Client.Approve(run, 1);

        TransportWorker.ReadOutput(await worker.CompleteAsync(run)).ShouldBe("approved\n");
    }

    [Fact]
    public async Task Credential_ReachesTheStep_IsRedacted_AndIsReturned()
    {
        const string secret = "planted-transport-value";
        await UploadAsync("admin", HttpMethod.Put, $"/api/v1/credentials/cred-{worker.Name}?scope=dev", Encoding.UTF8.GetBytes(secret));

        var run = await worker.StartRunAsync("credential", $$"""
            steps:
              - name: Use
                shell: true
                command: "printenv SECRET; [ $(printenv SECRET | wc -c) = {{secret.Length + 1}} ]"
                credentials: [{id: cred-{{worker.Name}}, env: SECRET}]
                confidence_score: 0.99
            """);
        var events = await worker.CompleteAsync(run);

        events.ShouldAllBe(e => !e.ToJsonString(null).Contains(secret));
        events.Select(e => e["event"]!.ToString()).Where(name => name.StartsWith("credential.", StringComparison.Ordinal))
            .ShouldBe(["credential.leased", "credential.revoked"]);
    }

    [Fact]
    public async Task InputFile_ReachesTheStep_AndComesBackAsAKeptFile()
    {
        // The content is larger than one upload part.
        var content = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(1, 400_000).Select(n => $"{n}\n")));
        var input = await UploadAsync("operator", HttpMethod.Post, "/api/v1/input-files?name=numbers.txt", content);

        var run = await worker.StartRunAsync("files", """
            inputs: [{name: numbers, type: file}]
            steps: [{name: Copy, command: [cp, "{{inputs.numbers}}", /work/copy.txt], keep: [copy.txt], confidence_score: 0.99}]
            """, new() { ["numbers"] = input });
        await worker.CompleteAsync(run);

        using var http = worker.Cluster.Client("operator");
        var path = $"/api/v1/executions/{run}/files/{Convert.ToHexStringLower(SHA256.HashData(content))}";
        (await http.GetByteArrayAsync(new Uri(path, UriKind.Relative))).AsSpan().SequenceEqual(content).ShouldBeTrue();
    }

    [SshHostsFact]
    public async Task HostLogin_UsesASignedCertificate()
    {
        const string sshd = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";
        await using var hosts = await SshHosts.Start(new SshHostSetup("trusting") { Sshd = sshd });
        await using var trusting = await TrustingHost.Add(worker.Cluster.Client, hosts["trusting"]);

        var run = await worker.StartRunAsync("login", "steps: [{name: Name, hosts: trusting, command: [hostname], confidence_score: 0.99}]");
        var events = await worker.CompleteAsync(run);

        events.ShouldContain(e => e["event"]!.ToString() == "certificate.issued");
        TransportWorker.ReadOutput(events).ShouldContain("trusting");
    }

    [Fact]
    public async Task Cancel_StopsTheRunningStep()
    {
        var run = await worker.StartRunAsync("cancel", """steps: [{name: Wait, command: [sleep, "600"], timeout: 20m, confidence_score: 0.99}]""");
        await Client.FollowTo(run, "execution.step.started");

        await Client.Cancel(run);

        (await Client.FollowToEnd(run))[^1]["event"]!.ToString().ShouldBe("session.cancelled");
        await worker.WaitForAsync(w => w["state"]!.ToString() == "idle");
    }

    [Fact]
    public async Task Sigterm_FinishesTheRunningStep_ThenUnregisters()
    {
        var (run, release) = await StartBlockedRunAsync("drain");

        RunningInstallation.Signal(worker.Process, "TERM");
        await worker.WaitForAsync(w => w["state"]!.ToString() == "draining");
        await File.WriteAllTextAsync(release, "");

        await worker.CompleteAsync(run);
        await worker.Process.WaitForExitAsync().WaitAsync(TransportWorker.Timeout);
        var (exitCode, state) = (worker.Process.ExitCode, (await Client.Worker(worker.Name))["state"]?.ToString());
        await worker.StartAsync();
        exitCode.ShouldBe(0);
        state.ShouldBeOneOf("offline", null);
    }

    [Fact]
    public async Task RemovedWorker_ThatStillRuns_RegistersAgain()
    {
        var before = await worker.WaitForAsync(w => w["state"]!.ToString() == "idle");

        await Client.Admin(HttpMethod.Post, $"/api/v1/workers/{worker.Name}/unregister", new() { ["reason"] = "conformance test" });

        await worker.WaitForAsync(w => w["transport"] is not null && w["registered_at"]!.ToString() != before["registered_at"]!.ToString());
    }

    [Fact]
    public async Task ServerKilledDuringAStep_WorkerReconnects_AndTheStepRunsOnce()
    {
        var (run, release) = await StartBlockedRunAsync("reconnect");
        var (server, log) = (worker.Cluster.Pid(worker.FirstServer), worker.Cluster.Log(worker.Name));

        RunningInstallation.Signal(server, "KILL");
        await worker.Cluster.Logs(worker.Name, "connected to", log);
        await File.WriteAllTextAsync(release, "");

        var events = await worker.CompleteAsync(run);
        await worker.Cluster.RunsAgain(worker.FirstServer, server);
        TransportWorker.ReadOutput(events).ShouldBe("before\nafter\n");
    }

    /// <summary>Starts a session whose step waits until the returned file exists.</summary>
    private async Task<(long Run, string Release)> StartBlockedRunAsync(string topic)
    {
        var folder = Directory.CreateDirectory(Path.Combine(worker.Cluster.Data.Root, $"{worker.Name}-{topic}")).FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        var release = Path.Combine(folder, "release");
        var run = await worker.StartRunAsync(topic, $$"""
            steps:
              - name: Wait
                command: [/bin/sh, -c, "echo before; until [ -e $0 ]; do sleep 0.1; done; echo after", "{{release}}"]
                writable: ["{{folder}}"]
                confidence_score: 0.99
            """);
        await Client.FollowTo(run, "execution.step.output");
        return (run, release);
    }

    private async Task<JsonNode?> UploadAsync(string token, HttpMethod method, string path, byte[] content)
    {
        using var http = worker.Cluster.Client(token);
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative))
        {
            Content = new ByteArrayContent(content) { Headers = { ContentType = new("application/octet-stream") } },
        };
        using var response = await http.SendAsync(request);
        response.StatusCode.ShouldBe(HttpStatusCode.Created, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadFromJsonAsync<JsonNode>();
    }
}

[Collection(ClusterCollection.Name)]
public sealed class WebSocketConformanceTests(WebSocketWorker worker) : WorkerConformanceTests(worker), IClassFixture<WebSocketWorker>;
