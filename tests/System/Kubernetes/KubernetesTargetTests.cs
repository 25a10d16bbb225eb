using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

/// <summary>Tests Kubernetes as a target from end to end: the CLI, a server, a worker, kubectl and a real API server.</summary>
public sealed class KubernetesTargetTests(KubeInstallationFixture fixture) : IClassFixture<KubeInstallationFixture>
{
    [RealKubernetesFact]
    public async Task Do_WithCluster_ReadsWithoutApprovalButCannotWriteOrSeeTheCredential()
    {
        var name = await fixture.CreateDeploymentAsync();
        await fixture.RunSuccessfulCliAsync("investigate", "KUBE-DO", "--environment", "staging");
        Task<(int Code, string Output)> DoAsync(string command) =>
            fixture.RunCliAsync("do", "--ticket", "KUBE-DO", "--cluster", "staging-eu", "--namespace", name, "--", command);

        var read = await DoAsync("kubectl get deployments -o name; kubectl delete deployment web --dry-run=server; ls -R /run/cavra");
        var write = await DoAsync($"kubectl label deployment web owner=ann --namespace={name}");

        read.Code.ShouldBe(0, read.Output);
        read.Output.ShouldMatch("(?s)deployment.apps/web.*server dry run");
        read.Output.ShouldNotContain("kube-cluster-staging-eu");
        write.Code.ShouldBe(1, write.Output);
        write.Output.ShouldContain("read-only");
        (await fixture.Cluster.GetAsync($"/apis/apps/v1/namespaces/{name}/deployments/web"))["metadata"]!["labels"]?["owner"].ShouldBeNull();
    }

    [RealKubernetesFact]
    public async Task KubeCheck_ShowsIdentityOrTheServersReason()
    {
        var file = Path.Combine(fixture.Cluster.Folder, "expired.conf");
        await File.WriteAllTextAsync(file, fixture.Cluster.CreateKubeconfig("an-expired-token"));
        await fixture.RunSuccessfulCliAsync("kube", "add", "expired", "--environment", "staging", "--kubeconfig", file);

        (await fixture.RunSuccessfulCliAsync("kube", "check", "staging-eu")).ShouldMatch("(?s)Server Version.*Username.*staging-eu is ready to use");
        var (code, output) = await fixture.RunCliAsync("kube", "check", "expired");

        code.ShouldNotBe(0, output);
        output.ShouldContain("Unauthorized");
        await fixture.RunSuccessfulCliAsync("kube", "remove", "expired");
        (await fixture.RunSuccessfulCliAsync("credential", "list")).ShouldNotContain("kube-cluster-expired");
    }
}
