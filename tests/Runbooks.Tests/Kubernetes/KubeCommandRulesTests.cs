using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.Runbooks.Tests.Kubernetes;

public sealed class KubeCommandRulesTests
{
    [Theory]
    [InlineData("kubectl edit cm app", "needs_terminal")]
    [InlineData("kubectl exec -it web-1 -- /bin/bash", "needs_terminal")]
    [InlineData("kubectl port-forward svc/web 8080:80", "needs_terminal")]
    [InlineData("kubectl config set-context --current --namespace shop", "state_not_kept")]
    [InlineData("kubectl apply -f app.yaml", "no_such_file")]
    [InlineData("helm upgrade web bitnami/nginx", "no_such_file")]
    public void Check_CommandCannotWork_IsRefused(string command, string code) =>
        KubeCommandRules.Check(new(command) { Cluster = "eu" }).ShouldNotBeNull().Code.ShouldBe(code);

    [Theory]
    [InlineData("KUBE_EDITOR='sed -i s/a/b/' kubectl edit cm app")]
    [InlineData("kubectl exec -it web-1 -- df -h")]
    [InlineData("echo uptime | kubectl exec -i web-1 -- sh")]
    [InlineData("kubectl port-forward svc/web 8080:80 & sleep 1; curl localhost:8080")]
    [InlineData("kubectl get cm app -o yaml >app.yaml; kubectl apply -f app.yaml")]
    [InlineData("kubectl apply -f - <<EOF\nkind: ConfigMap\nEOF")]
    [InlineData("kubectl logs -f web-1")]
    [InlineData("helm list -f '^api'")]
    [InlineData("oc rsh web-1 tail -f app.log")]
    [InlineData("kubectl edit --help")]
    public void Check_CommandCanWork_IsAccepted(string command) => KubeCommandRules.Check(new(command) { Cluster = "eu" }).ShouldBeNull();
}
