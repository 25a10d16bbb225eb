using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

// Tests `rollback: auto` with the account from `cavra kube rbac`, the real controllers and the real garbage collector.
public sealed partial class KubernetesTargetTests
{
    private static readonly Poller RollbackPoller = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(200));

    [RealKubernetesFact]
    public async Task DeleteDeployment_RolledBack_RestoresOwnedSecretAndRevisions()
    {
        var name = await fixture.CreateDeploymentAsync();
        var (apps, secrets) = ($"/apis/apps/v1/namespaces/{name}", $"/api/v1/namespaces/{name}/secrets");
        await RollbackPoller.UntilAsync(async () => await CountRevisionsAsync() == 1, "the first revision");
        await fixture.Cluster.RunKubectlAsync(["-n", name, "set", "image", "deployment/web", "app=web:2"]);
        await RollbackPoller.UntilAsync(async () => await CountRevisionsAsync() == 2, "the second revision");
        await fixture.Cluster.CreateAsync(secrets, $$"""
            {"metadata":{"name":"login","ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":"web","uid":"{{await GetUidAsync()}}"}]} }
            """);

        var run = await RunAndRollBackAsync(name, "command: [kubectl, delete, deployment, web], preview: auto");

        var preview = await fixture.RunSuccessfulCliAsync("run", "logs", $"{run}", "--step", "1");
        preview.ShouldContain("also deletes secrets/login");
        preview.ShouldNotContain("not searched", customMessage: "the account can list every built-in type");
        (await fixture.Cluster.GetAsync(secrets + "/login"))["metadata"]!["ownerReferences"]![0]!["uid"]!.ToString().ShouldBe(await GetUidAsync());
        (await fixture.Cluster.RunKubectlAsync(["-n", name, "rollout", "undo", "deployment/web", "--dry-run=client"])).ShouldContain("web:1");

        async Task<int> CountRevisionsAsync() => (await fixture.Cluster.GetAsync(apps + "/replicasets"))["items"]!.AsArray().Count;
        async Task<string> GetUidAsync() => (await fixture.Cluster.GetAsync(apps + "/deployments/web"))["metadata"]!["uid"]!.ToString();
    }

    [RealKubernetesFact]
    public async Task HelmUpgrade_WithHookJob_IsRolledBackWithoutRunningTheHookAgain()
    {
        var name = await fixture.Cluster.CreateNamespaceAsync();
        // With no completions, the job finishes without a node.
        var script = """
            mkdir -p chart/templates
            echo '{apiVersion: v2, name: app, version: 0.1.0}' >chart/Chart.yaml
            echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}}' >chart/templates/settings.yaml
            echo '{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate", "annotations": {"helm.sh/hook": "pre-install,pre-upgrade"}},
              "spec": {"completions": 0, "template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]} } } }' >chart/templates/job.yaml
            helm install app ./chart && helm upgrade app ./chart
            """;

        await RunAndRollBackAsync(name, $"shell: true, command: {JsonValue.Create(script).ToJsonString()}");

        (await fixture.Cluster.RunKubectlAsync(["-n", name, "get", "jobs,secrets", "-o", "name"])).ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task Undo_FinishedRun_PreviewsAndRestoresItsObjects()
    {
        var name = await fixture.CreateDeploymentAsync();
        await fixture.Client.PutRunbookAsync($"rb-{name}", $$"""
            cluster: dev-eu
            namespace: {{name}}
            steps:
              - {command: kubectl scale deployment web --replicas=3, rollback: auto, auto_approve_threshold: 0}
              - {command: kubectl scale deployment web --replicas=4; kubectl create configmap added, rollback: auto, auto_approve_threshold: 0}
            """);
        var run = await fixture.Client.StartSessionAsync($"KUBE-{name}", $"rb-{name}", "dev-flex");
        await fixture.Client.WaitForEndAsync(run);
        await fixture.Cluster.RunKubectlAsync(["-n", name, "scale", "deployment", "web", "--replicas=7"]);

        var undo = JsonNode.Parse(await fixture.RunSuccessfulCliAsync("run", "undo", $"{run}", "-o", "json"))!["session_id"]!.GetValue<long>();
        await fixture.Client.WaitForEventAsync(undo, "approval.requested");
        (await fixture.RunSuccessfulCliAsync("run", "logs", $"{undo}", "--step", "1"))
            .ReplaceLineEndings(" ").ShouldMention("delete configmaps/added ... Warning ... replicas: 7 ... replicas: 2");
        await fixture.Client.ApproveStepAsync(undo, 2);
        await fixture.Client.WaitForEventAsync(undo, "session.completed");

        (await fixture.Cluster.GetAsync($"/apis/apps/v1/namespaces/{name}/deployments/web"))["spec"]!["replicas"]!.GetValue<int>().ShouldBe(2);
        (await fixture.Cluster.SendAsync(HttpMethod.Get, $"/api/v1/namespaces/{name}/configmaps/added")).Status.ShouldBe(404);
        await AssertHistoryAsync(name, run, undo);
    }

    [RealKubernetesFact]
    public async Task OlderChangeUndone_UndoOfTheNewer_DoesNotBringItBack()
    {
        var name = await fixture.CreateDeploymentAsync();
        var older = await ScaleAsync(3);
        var newer = await ScaleAsync(4);
        await ApproveUntilCompletedAsync(await UndoAsync(older));

        var events = await fixture.Client.ReadEventsUntilAsync(
            await UndoAsync(newer), e => $"{e["event"]}" is "execution.step.failed" or "execution.step.completed");

        $"{events[^1]["payload"]!["detail"]}".ShouldMention("web ... bring back");

        async Task<long> UndoAsync(long run) => (long)JsonNode.Parse(await fixture.RunSuccessfulCliAsync("run", "undo", $"{run}", "-o", "json"))!["session_id"]!;

        async Task<long> ScaleAsync(int replicas)
        {
            var step = $"command: kubectl scale deployment web --replicas={replicas}, rollback: auto, critical: true";
            await fixture.Client.PutRunbookAsync($"rb-{name}", $"cluster: dev-eu\nnamespace: {name}\nsteps: [{{{step}}}]");
            var run = await fixture.Client.StartSessionAsync($"KUBE-{replicas}-{name}", $"rb-{name}", "dev-flex");
            await ApproveUntilCompletedAsync(run);
            return run;
        }
    }

    [RealKubernetesFact]
    public async Task UndoAll_ObjectChangedByTwoRunsAndWrittenRollback_RestoresTheFirstState()
    {
        var name = await fixture.CreateDeploymentAsync();
        string[] steps =
        [
            "command: kubectl create configmap added, rollback: {command: kubectl delete configmap added}",
            "command: kubectl scale deployment web --replicas=3, rollback: auto",
            "command: kubectl scale deployment web --replicas=4, rollback: auto",
        ];
        foreach (var step in steps)
        {
            await fixture.Client.PutRunbookAsync($"rb-{name}", $"cluster: dev-eu\nnamespace: {name}\nsteps: [{{{step}, critical: true}}]");
            await ApproveUntilCompletedAsync(await fixture.Client.StartSessionAsync($"KUBE-{name}", $"rb-{name}", "dev-flex"));
        }

        var undo = JsonNode.Parse(await fixture.RunSuccessfulCliAsync("run", "undo", "--all", $"KUBE-{name}", "-o", "json"))!;
        await ApproveUntilCompletedAsync(undo["session_id"]!.GetValue<long>());

        (await fixture.Cluster.GetAsync($"/apis/apps/v1/namespaces/{name}/deployments/web"))["spec"]!["replicas"]!.GetValue<int>().ShouldBe(2);
        (await fixture.Cluster.SendAsync(HttpMethod.Get, $"/api/v1/namespaces/{name}/configmaps/added")).Status.ShouldBe(404);
    }

    private async Task ApproveUntilCompletedAsync(long run) => await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200))
        .UntilAsync(async () =>
        {
            var session = await fixture.Client.GetSessionAsync(run);
            var state = $"{session["state"]}";
            (state is "paused" or "failed").ShouldBeFalse($"{session["detail"]}");
            if (state == "waiting_for_approval")
            {
                var voter = session["approvals"]!.AsArray()[^1]!["votes"]!.AsArray().Count == 0 ? "approver" : "approver2";
                await fixture.Client.ApproveStepAsync(run, session["current_step"]!.GetValue<int>(), voter: voter);
            }

            return state == "completed";
        });

    /// <summary>Runs a step that must succeed, followed by a check that fails, and approves everything.</summary>
    private async Task<long> RunAndRollBackAsync(string name, string stepFields)
    {
        await fixture.Client.PutRunbookAsync($"rb-{name}", $$"""
            runbook_id: rb-{{name}}
            title: Change and roll back
            cluster: dev-eu
            namespace: {{name}}
            steps: [{name: Change, {{stepFields}}, rollback: auto}]
            postchecks: [{name: Check, command: [kubectl, get, configmap, absent], on_failure: rollback}]
            """);
        var run = await fixture.Client.StartSessionAsync($"KUBE-{name}", $"rb-{name}", "dev-flex");
        JsonNode session = null!;
        await RollbackPoller.UntilAsync(async () =>
        {
            session = await fixture.Client.GetSessionAsync(run);
            // A vote is refused if the first one was enough, which does not matter here.
            var vote = new JsonObject { ["step_number"] = session["current_step"]?.DeepClone(), ["approved"] = true };
            foreach (var voter in (string?)session["state"] == "waiting_for_approval" ? (string[])["approver", "approver2"] : [])
            {
                using var http = fixture.Processes.CreateClient(voter);
                using var body = new StringContent(vote.ToJsonString(), null, "application/json");
                using var response = await http.PostAsync(new Uri($"/api/v1/executions/{run}/approve", UriKind.Relative), body);
            }

            return (string?)session["state"] is "failed" or "paused" or "completed";
        }, "the end of the run");
        ((string?)session["reason"], (string?)session["steps"]!.AsArray()[^2]!["outcome"]).ShouldBe(("rolled_back", "succeeded"), session.ToJsonString());
        return run;
    }
}
