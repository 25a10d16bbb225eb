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
            outcome.Review.Contains("Estimate", StringComparison.Ordinal).ShouldBe(!hadPreviewStep, caller);
            outcome.Run["steps"]!.AsArray().Count.ShouldBe(hadPreviewStep ? 2 : 1, caller);
            (await GetReplicasAsync(name)).ShouldBe(5);
        }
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
