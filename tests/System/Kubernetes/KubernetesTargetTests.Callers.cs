using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Callers;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

public sealed partial class KubernetesTargetTests
{
    [RealKubernetesFact]
    public async Task Scale_EveryCaller_ShowsTheApproverTheSameDiff()
    {
        var table = new CallerTable(fixture.Processes, fixture.Client, "cluster", "dev-eu") { Profile = "dev-flex" };
        foreach (var caller in table.Callers)
        {
            var name = await fixture.CreateDeploymentAsync();

            var outcome = await table.RunAsync(
                caller, $"kubectl -n {name} scale deployment/web --replicas=5", async () => (await GetReplicasAsync(name)).ShouldBe(2));

            outcome.Review.ShouldMatch(@"(?s)- +replicas: 2.*\+ +replicas: 5", caller);
            var hadPreviewStep = caller is "terminal" or "script" or "shell" or "console";
            outcome.Review.ShouldNotContain("Estimate", customMessage: caller);
            outcome.Run["steps"]!.AsArray().Count.ShouldBe(hadPreviewStep ? 2 : 1, caller);
            (await GetReplicasAsync(name)).ShouldBe(5);
        }
    }

    [RealKubernetesFact]
    public async Task RunbookDeletion_ObjectArrivesAfterThePreview_StopsAndCanThenBeApprovedAndUndone()
    {
        var name = await fixture.Cluster.CreateNamespaceAsync();
        var step = "{command: kubectl delete configmaps -l job=old, critical: true, on_failure: pause}";
        await fixture.Client.PutRunbookAsync($"rb-{name}", $"cluster: dev-eu\nnamespace: {name}\nsteps: [{step}]");
        await CreateAsync("seen");
        var run = await fixture.Client.StartSessionAsync($"KUBE-{name}", $"rb-{name}", "dev-flex");
        await fixture.Client.WaitForEventAsync(run, "approval.requested");
        await CreateAsync("late");

        await fixture.Client.ApproveStepAsync(run, 1);
        if ($"{(await fixture.Client.GetSessionAsync(run))["steps"]![0]!["approval_policy"]}".StartsWith('2'))
            await fixture.Client.ApproveStepAsync(run, 1, voter: "approver2");

        string.Concat(await fixture.Client.WaitForPauseAsync(run)).ShouldContain("digest_mismatch");
        (await ListAsync()).ShouldBe(["configmap/late", "configmap/seen"]);
        await fixture.Client.SendDirectiveAsync(run, "retry");
        await ApproveUntilCompletedAsync(run);
        (await ListAsync()).ShouldBeEmpty();
        var undo = JsonNode.Parse(await fixture.RunSuccessfulCliAsync("run", "undo", $"{run}", "-o", "json"))!;
        await ApproveUntilCompletedAsync((long)undo["session_id"]!);
        (await ListAsync()).ShouldBe(["configmap/late", "configmap/seen"]);

        Task CreateAsync(string map) => fixture.Cluster.CreateAsync(
            $"/api/v1/namespaces/{name}/configmaps", $$$"""{"metadata":{"name":"{{{map}}}","labels":{"job":"old"} } }""");

        async Task<string[]> ListAsync() => (await fixture.Cluster.RunKubectlAsync(["-n", name, "get", "configmaps", "-l", "job=old", "-o", "name"]))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    [RealKubernetesFact]
    public async Task Estimate_Fails_TheStepIsStillApprovedAndRuns()
    {
        var name = await fixture.Cluster.CreateNamespaceAsync();
        var table = new CallerTable(fixture.Processes, fixture.Client, "cluster", "dev-eu");

        var outcome = await table.RunAsync(
            "json", $"kubectl -n {name} delete configmap late", () => fixture.Cluster.RunKubectlAsync(["-n", name, "create", "configmap", "late"]));

        outcome.Review.ShouldContain("not checked");
        (await fixture.Cluster.RunKubectlAsync(["-n", name, "get", "configmaps"])).ShouldNotContain("late");
    }
}
