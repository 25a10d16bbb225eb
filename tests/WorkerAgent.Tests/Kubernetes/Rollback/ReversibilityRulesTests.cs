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

    [Theory]
    [InlineData("/api/v1/namespaces/a")]
    [InlineData("/api/v1/namespaces/a/pods/web")]
    [InlineData("/api/v1/namespaces/a/persistentvolumeclaims/data")]
    [InlineData("/api/v1/persistentvolumes/data")]
    [InlineData("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com")]
    [InlineData("/apis/batch/v1/namespaces/a/jobs/migrate")]
    public void CheckChange_DeletionThatCannotBeUndone_IsRefused(string path)
    {
        var request = KubernetesRequestParser.Parse("DELETE", path);
        var deletion = new ObjectChange(request.CollectionPath, request.Name, [], null) { IsDeletion = true };

        Should.Throw<KubernetesRefusalException>(() => ReversibilityRules.CheckChange(request, deletion)).Message.ShouldContain("'irreversible: true'");
    }
}
