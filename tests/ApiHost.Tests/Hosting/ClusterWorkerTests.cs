using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests a server with the <c>worker</c> role in a cluster with a server that hosts the grains.</summary>
[Trait("Tier", "Slow")]
public sealed class ClusterWorkerTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private static readonly Poller Poller = new(WaitTimeout, TimeSpan.FromMilliseconds(50));

    [Fact]
    public async Task WorkerRole_JoinsCluster_RunsSessionsUnderUniqueNameWithoutApi()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["CLUSTER:MEMBERSHIP"] = "postgres" });
        var tenant = new TestTenant(host, "demo");
        await using var worker = await StartWorkerServerAsync(host, "engine-a");
        var workerClient = new TestApiClient(new HttpClient { BaseAddress = new Uri(worker.DevFile.Api) });
        await Poller.UntilAsync(async () => (await workerClient.GetAsync("/readyz")).Status == 200);
        (await tenant.Viewer.GetAsync("/api/v1/workers/engine-a")).Json.GetProperty("transport").GetString().ShouldBe("grain");

        // The credential is stored on the other server and decrypted on the worker server.
        var value = new ByteArrayContent("planted-value-0815"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-inside?scope=dev", value)).Status.ShouldBe(201);
        var session = await tenant.StartSessionAsync(
            await tenant.SaveRunbookAsync("rb-inside", """
              - name: One
                shell: true
                command: "[ $(printenv SECRET | wc -c) = 19 ]"
                confidence_score: 0.99
                credentials: [{id: cred-inside, env: SECRET}]

            """)
        );
        (await tenant.Viewer.WaitForStateAsync(session, "completed")).GetProperty("worker_id").GetString().ShouldBe("engine-a");

        (await workerClient.GetAsync("/readyz")).Json.GetProperty("checks").GetProperty("worker").GetString().ShouldBe("ok");
        (await workerClient.GetAsync("/api/v1/workers")).Status.ShouldBe(404);
        worker.DevFile.Agent.ShouldBeEmpty();
        worker.DevFile.Tokens.ShouldBeEmpty();
        File.Exists(worker.Settings.Data.EvidencePublicKeysFile).ShouldBeFalse();

        await using (var other = await StartWorkerServerAsync(host, "engine-a"))
        {
            var refusal = await Should.ThrowAsync<OrchestratorClientException>(() => other.WaitForShutdownAsync().WaitAsync(WaitTimeout));
            refusal.Code.ShouldBe("worker_mismatch");
            ApiStartupErrorFormatter.FormatKnownError(refusal, other.Settings)!.ShouldContain("CAVRA_HOST");
        }

        var accessError = await Should.ThrowAsync<WorkerStartupException>(() => StartWorkerServerAsync(host, "engine-b", new() { ["WORKER:HOST_ACCESS"] = "read" }));
        accessError.Message.ShouldContain("CAVRA_WORKER__HOST_ACCESS");
        var environmentError = await Should.ThrowAsync<WorkerStartupException>(() => StartWorkerServerAsync(host, "engine-b", new() { ["WORKER:ENVIRONMENTS"] = "moon" }));
        environmentError.Message.ShouldContain("CAVRA_WORKER__ENVIRONMENTS");
    }

    private static Task<ApiServer> StartWorkerServerAsync(TestApiServer host, string name, Dictionary<string, string?>? extraSettings = null)
    {
        var folder = Path.Combine(Path.GetDirectoryName(host.Data.Root)!, Path.GetRandomFileName());
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["DATA"] = folder,
            ["DATABASE"] = host.OwnerConnectionString,
            ["CLUSTER:MEMBERSHIP"] = "postgres",
            ["CLUSTER:ROLE"] = "worker",
            ["HOST"] = name,
            ["API_PORT"] = "0",
            ["LOG_STDOUT"] = "off",
            ["WORKER:CAPABILITIES"] = "shell",
            ["SECRETS:KEY_FILE"] = TestInstallationKey.SharedPath,
        };
        foreach (var (key, value) in extraSettings ?? []) values[key] = value;
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        return ApiServer.StartAsync(ApiSettings.Read(configuration, folder), configuration);
    }
}
