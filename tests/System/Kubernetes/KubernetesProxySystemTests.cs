using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

/// <summary>Tests <c>preview: auto</c> and the record of API requests with a real server, worker, kubectl and API server.</summary>
[Collection(KubeInstallationCollection.Name)]
public sealed class KubernetesProxySystemTests(KubeInstallationFixture fixture) : IAsyncDisposable
{
    private const string RequestEvent = "execution.step.kubernetes_request";
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));

    public async ValueTask DisposeAsync() => await fixture.RestoreWorkersAsync();

    [RealKubernetesFact]
    public async Task Run_ApproverSeesTheDiff_AndEvidenceListsRequestsEvenIfTheWorkerIsKilled()
    {
        var (installation, client, cluster) = (fixture.Processes, fixture.Client, fixture.Cluster);
        var name = await cluster.CreateNamespaceAsync();
        var web = $"/apis/apps/v1/namespaces/{name}/deployments/web";
        await cluster.RunKubectlAsync(["create", "deployment", "web", "--image=web:1", "--replicas=2", "--namespace", name]);
        await RunCliAsync("kube", "add", "audited", "--kubeconfig", cluster.AdminKubeconfigFile, "--environment", "prod");
        await client.PutRunbookAsync("rb-audited", $$"""
            runbook_id: rb-audited
            title: Scale
            cluster: audited
            namespace: {{name}}
            steps:
              - name: Scale
                command: [kubectl, scale, deployment, web, --replicas=3]
                preview: auto
                rollback: {command: [kubectl, scale, deployment, web, --replicas=2]}
              - name: Restart
                command: [kubectl, rollout, restart, deployment, web]
                rollback: {command: [kubectl, rollout, undo, deployment, web]}
            """);
        var run = await client.StartSessionAsync("KUBE-AUDIT", "rb-audited", "prod-standard");
        await WaitForApprovalRequestAsync(1);
        await client.ApproveStepAsync(run, 1);
        await WaitForApprovalRequestAsync(2);

        var listed = await RunCliAsync("approvals", $"{run}");
        listed.ShouldMatch(@"\| update deployments.apps/web in namespace [^\n]*\s+\|   spec:\s+\| -   replicas: 2\s+\| \+   replicas: 3");
        ((int)(await cluster.GetAsync(web))["spec"]!["replicas"]!).ShouldBe(2);
        await cluster.PatchAsync(web + "/status", """{"status":{"replicas":2}}""");
        await client.ApproveStepAsync(run, 2);
        await WaitForApprovalRequestAsync(3);
        ((int)(await cluster.GetAsync(web))["spec"]!["replicas"]!).ShouldBe(3);

        // This webhook never answers, so the next change stays in progress. A dry run first shows that the webhook is active.
        using var webhook = new TcpListener(IPAddress.Loopback, 0);
        webhook.Start();
        await cluster.CreateAsync("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", $$"""
            {"metadata":{"name":"{{name}}"},"webhooks":[{"name":"slow.example.com","sideEffects":"None","admissionReviewVersions":["v1"],
             "timeoutSeconds":30,"clientConfig":{"url":"https://{{webhook.LocalEndpoint}}/"},
             "namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"{{name}}"} },
             "rules":[{"operations":["UPDATE"],"apiGroups":["apps"],"apiVersions":["v1"],"resources":["deployments"]}]}]}
            """);
        var probing = Poller.UntilAsync(async () => (await cluster.SendAsync(HttpMethod.Patch, web + "?dryRun=All", "{}")).Status == 500);
        (await webhook.AcceptSocketAsync()).Dispose();
        await probing;
        await client.ApproveStepAsync(run, 3);
        using var call = await webhook.AcceptSocketAsync();
        var worker = installation.WorkerProcesses["local-1"];
        worker.Kill();
        await worker.WaitForExitAsync();
        installation.StartWorker("local-1");

        await client.WaitForPauseAsync(run);
        (await client.GetSessionAsync(run))["steps"]![2]!["outcome"]!.ToString().ShouldBe("unknown");
        await client.CancelSessionAsync(run);
        await client.WaitForEndAsync(run);
        var bundle = Path.Combine(cluster.Folder, name + ".zip");
        await RunCliAsync("evidence", "get", $"{run}", "--output", bundle);
        var requests = await ReadRequestsAsync(bundle);
        requests.Select(request => $"{request["verb"]} {request["name"]}/{request["subresource"]} {request["status_code"]}")
            .ShouldBe(["patch web/scale ", "patch web/scale 200", "patch web/ "]);
        var logged = cluster.ReadAuditEvents().Single(entry => (string?)entry["auditID"] == (string?)requests[0]["audit_id"]);
        ((string)logged["userAgent"]!).ShouldContain($"cavra (run {run}; ticket KUBE-AUDIT; user ");
        (await SystemTestCliRunner.RunCommandAsync(installation, cluster.Folder, "run", "watch", $"{run}")).Output
            .ShouldContain($"HTTP 200, audit ID {requests[0]["audit_id"]}");

        Task<string> RunCliAsync(params string[] arguments) => SystemTestCliRunner.RunSuccessfulCommandAsync(installation, cluster.Folder, arguments);

        Task WaitForApprovalRequestAsync(int step) =>
            client.ReadEventsUntilAsync(run, e => (string?)e["event"] == "approval.requested" && (int?)e["step_number"] == step);
    }

    private static async Task<List<JsonNode>> ReadRequestsAsync(string bundle)
    {
        await using var zip = await ZipFile.OpenReadAsync(bundle);
        using var events = new StreamReader(await zip.GetEntry("events.ndjson")!.OpenAsync());
        return
        [
            .. (await events.ReadToEndAsync()).Split('\n').Where(line => line.Contains(RequestEvent, StringComparison.Ordinal))
                .Select(line => JsonNode.Parse(JsonNode.Parse(line)!["payload"]!.ToString())!["request"]!),
        ];
    }
}
