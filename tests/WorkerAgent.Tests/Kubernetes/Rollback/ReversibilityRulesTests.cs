using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

public sealed class ReversibilityRulesTests
{
    private const string Roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/roles";

    [Theory]
    [InlineData("pod reader")]
    [InlineData("admin?x")]
    public void CheckChange_NameThatTheRollbackCannotRequest_IsRefused(string name)
    {
        var request = KubernetesRequestParser.Parse("POST", Roles);

        ReversibilityRules.CheckChange(request, new(Roles, "app:pod-reader", null, null));
        Should.Throw<KubernetesRefusalException>(() => ReversibilityRules.CheckChange(request, new(Roles, name, null, null)))
            .Message.ShouldContain("percent-encoded");
    }
}
