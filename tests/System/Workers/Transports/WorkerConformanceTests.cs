using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>Verifies the behavior that a worker must have on every transport. Each transport has a subclass.</summary>
public abstract class WorkerConformanceTests(TransportWorkerFixture worker)
{
    private RetryingSessionClient Client => worker.Client;

    [Fact]
    public async Task Registration_UsesTenantFromCertificate()
    {
        var view = await worker.WaitForWorkerAsync(w => w["transport"] is not null);
        using var otherTenant = worker.Cluster.CreateClient("other_tenant");
        using var hidden = await otherTenant.GetAsync(new Uri($"/api/v1/workers/{worker.Name}", UriKind.Relative));

        view["transport"]!.ToString().ShouldBe(worker.IsGrainClient ? "grain" : "websocket");
        hidden.StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task WorkerProcess_LoadsOrleansOnlyForOrleansTransport()
    {
        var mappings = await File.ReadAllTextAsync($"/proc/{worker.Process.Id}/maps");

        mappings.Contains("/Orleans.Core", StringComparison.Ordinal).ShouldBe(worker.IsGrainClient);
    }

    [Fact]
    public async Task Registration_SecondKeyForSameName_IsRejected()
    {
        SkipUnlessNightlyOr(worker.IsGrainClient);
        var folder = Directory.CreateDirectory(Path.Combine(worker.Folder, "second")).FullName;
        await worker.EnrollWorkerAsync(folder);

        var second = worker.StartProcess(folder, "second");
        var error = await second.StandardError.ReadToEndAsync().WaitAsync(TransportWorkerFixture.WaitTimeout);
        await second.WaitForExitAsync().WaitAsync(TransportWorkerFixture.WaitTimeout);

        error.ShouldContain("worker_mismatch");
        second.ExitCode.ShouldBe(1);
    }

    [Fact]
    public async Task StepOutput_ManyLines_ArrivesCompleteAndInOrder()
    {
        var sessionId = await worker.StartSessionAsync("output", """steps: [{name: Count, command: [seq, "60000"], confidence_score: 0.99}]""");

        TransportWorkerFixture.ReadOutput(await worker.WaitForCompletionAsync(sessionId))
            .ShouldBe(string.Concat(Enumerable.Range(1, 60_000).Select(n => $"{n}\n")));
    }

    [Fact]
    public async Task CriticalStep_RunsOnlyAfterApproval()
    {
        SkipUnlessNightlyOr(!worker.IsGrainClient);
        var sessionId = await worker.StartSessionAsync("approval", "steps: [{name: Gated, command: [echo, approved], critical: true, confidence_score: 0.99}]");
        TransportWorkerFixture.ReadOutput(await Client.WaitForEventAsync(sessionId, "approval.requested")).ShouldBeEmpty();

        await Client.ApproveStepAsync(sessionId, 1);

        TransportWorkerFixture.ReadOutput(await worker.WaitForCompletionAsync(sessionId)).ShouldBe("approved\n");
    }

    [Fact]
    public async Task Credential_UsedByStep_IsRedactedAndRevoked()
    {
        const string secret = "planted-transport-value";
        await UploadBytesAsync("admin", HttpMethod.Put, $"/api/v1/credentials/cred-{worker.Name}?scope=dev", Encoding.UTF8.GetBytes(secret));

        var sessionId = await worker.StartSessionAsync("credential", $$"""
            steps:
              - name: Use
                shell: true
                command: "printenv SECRET; [ $(printenv SECRET | wc -c) = {{secret.Length + 1}} ]"
                credentials: [{id: cred-{{worker.Name}}, env: SECRET}]
                confidence_score: 0.99
            """);
        var events = await worker.WaitForCompletionAsync(sessionId);

        events.ShouldAllBe(e => !e.ToJsonString(null).Contains(secret));
        events.Select(e => e["event"]!.ToString()).Where(name => name.StartsWith("credential.", StringComparison.Ordinal))
            .ShouldBe(["credential.leased", "credential.revoked"]);
    }

    [Fact]
    public async Task InputFile_CopiedByStep_IsDownloadableAsArtifact()
    {
        // The content is larger than one upload part.
        var content = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(1, 400_000).Select(n => $"{n}\n")));
        var input = await UploadBytesAsync("operator", HttpMethod.Post, "/api/v1/input-files?name=numbers.txt", content);

        var sessionId = await worker.StartSessionAsync("files", """
            inputs: [{name: numbers, type: file}]
            steps: [{name: Copy, command: [cp, "{{inputs.numbers}}", /work/copy.txt], keep: [copy.txt], confidence_score: 0.99}]
            """, new() { ["numbers"] = input });
        await worker.WaitForCompletionAsync(sessionId);

        using var http = worker.Cluster.CreateClient("operator");
        var path = $"/api/v1/executions/{sessionId}/files/{Convert.ToHexStringLower(SHA256.HashData(content))}";
        (await http.GetByteArrayAsync(new Uri(path, UriKind.Relative))).AsSpan().SequenceEqual(content).ShouldBeTrue();
    }

    [SshHostsFact]
    public async Task HostLogin_HostTrustsCa_UsesSignedCertificate()
    {
        SkipUnlessNightlyOr(worker.IsGrainClient);
        const string sshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("trusting") { ExtraSshdConfig = sshdConfig });
        await using var trustingHost = await CaTrustingHost.AddToInventoryAsync(worker.Cluster.CreateClient, hosts["trusting"]);

        var sessionId = await worker.StartSessionAsync("login", "steps: [{name: Name, hosts: trusting, command: [hostname], confidence_score: 0.99}]");
        var events = await worker.WaitForCompletionAsync(sessionId);

        events.ShouldContain(e => e["event"]!.ToString() == "certificate.issued");
        TransportWorkerFixture.ReadOutput(events).ShouldContain("trusting");
    }

    [Fact]
    public async Task Cancel_StepRunning_StopsStep()
    {
        var sessionId = await worker.StartSessionAsync("cancel", """steps: [{name: Wait, command: [sleep, "600"], timeout: 20m, confidence_score: 0.99}]""");
        await Client.WaitForEventAsync(sessionId, "execution.step.started");

        await Client.CancelSessionAsync(sessionId);

        (await Client.WaitForEndAsync(sessionId))[^1]["event"]!.ToString().ShouldBe("session.cancelled");
        await worker.WaitForWorkerAsync(w => w["state"]!.ToString() == "idle");
    }

    [Fact]
    public async Task Sigterm_StepRunning_FinishesStepBeforeUnregistering()
    {
        SkipUnlessNightlyOr(worker.IsGrainClient);
        var (sessionId, releaseFile) = await StartBlockedSessionAsync("drain");

        RunningInstallation.SendSignal(worker.Process, "TERM");
        await worker.WaitForWorkerAsync(w => w["state"]!.ToString() == "draining");
        await File.WriteAllTextAsync(releaseFile, "");

        await worker.WaitForCompletionAsync(sessionId);
        await worker.Process.WaitForExitAsync().WaitAsync(TransportWorkerFixture.WaitTimeout);
        var (exitCode, state) = (worker.Process.ExitCode, (await Client.GetWorkerAsync(worker.Name))["state"]?.ToString());
        await worker.StartWorkerAsync();
        exitCode.ShouldBe(0);
        state.ShouldBeOneOf("offline", null);
    }

    [Fact]
    public async Task Unregister_WorkerStillRunning_StaysOutUntilItHasANewKey()
    {
        SkipUnlessNightlyOr(!worker.IsGrainClient);
        await worker.WaitForWorkerAsync(w => w["state"]!.ToString() == "idle");
        var log = worker.Cluster.ReadLog(worker.Name);

        await Client.SendAsAdminAsync(HttpMethod.Post, $"/api/v1/workers/{worker.Name}/unregister", new() { ["reason"] = "conformance test" });

        await worker.Cluster.WaitForLogAsync(worker.Name, "An admin removed", log);
        (await Client.GetWorkerAsync(worker.Name))["state"]!.ToString().ShouldBe("offline");

        RunningInstallation.SendSignal(worker.Process, "TERM");
        await worker.Process.WaitForExitAsync().WaitAsync(TransportWorkerFixture.WaitTimeout);
        foreach (var name in new[] { "worker.key", "worker.crt", "ca.crt" }) File.Delete(Path.Combine(worker.Folder, name));
        await worker.EnrollWorkerAsync(worker.Folder);
        await worker.StartWorkerAsync();
    }

    [Fact]
    public async Task Reconnect_ServerKilledDuringStep_StepRunsOnce()
    {
        var (sessionId, releaseFile) = await StartBlockedSessionAsync("reconnect");
        var (serverPid, log) = (worker.Cluster.GetProcessId(worker.FirstServer), worker.Cluster.ReadLog(worker.Name));

        RunningInstallation.SendSignal(serverPid, "KILL");
        await worker.Cluster.WaitForLogAsync(worker.Name, "connected to", log);
        await File.WriteAllTextAsync(releaseFile, "");

        var events = await worker.WaitForCompletionAsync(sessionId);
        await worker.Cluster.WaitForRestartAsync(worker.FirstServer, serverPid);
        TransportWorkerFixture.ReadOutput(events).ShouldBe("before\nafter\n");
    }

    /// <summary>Leaves a case to the nightly run on a transport whose own part in it is checked by other tests.</summary>
    private static void SkipUnlessNightlyOr(bool runsEveryTime) =>
        Assert.SkipUnless(NightlyRun.IsActive || runsEveryTime, "an exhaustive variant; set CAVRA_NIGHTLY=1");

    /// <summary>Starts a session whose step waits until the returned file exists.</summary>
    private async Task<(long Run, string Release)> StartBlockedSessionAsync(string topic)
    {
        var folder = Directory.CreateDirectory(Path.Combine(worker.Cluster.Data.Root, $"{worker.Name}-{topic}")).FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        var releaseFile = Path.Combine(folder, "release");
        var sessionId = await worker.StartSessionAsync(topic, $$"""
            steps:
              - name: Wait
                command: [/bin/sh, -c, "echo before; until [ -e $0 ]; do sleep 0.1; done; echo after", "{{releaseFile}}"]
                writable: ["{{folder}}"]
                confidence_score: 0.99
            """);
        await Client.WaitForEventAsync(sessionId, "execution.step.output");
        return (sessionId, releaseFile);
    }

    private async Task<JsonNode?> UploadBytesAsync(string tokenName, HttpMethod method, string path, byte[] content)
    {
        using var http = worker.Cluster.CreateClient(tokenName);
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
public sealed class WebSocketConformanceTests(WebSocketWorkerFixture worker) : WorkerConformanceTests(worker), IClassFixture<WebSocketWorkerFixture>;
