using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

[Trait("Tier", "Slow")]
public sealed class KubernetesApiClientTests
{
    [RealKubernetesFact]
    public async Task ClientCertificate_Get_IsAuthenticated()
    {
        var cluster = await RealKubernetesFixture.GetSharedAsync();
        var (certificate, key) = cluster.AdminCertificate;
        using var client = new KubernetesApiClient(new(cluster.Address) { CaPem = cluster.CaPem, ClientCertificatePem = certificate, ClientKeyPem = key });
        var name = await cluster.CreateNamespaceAsync();

        var response = await client.GetAsync("/api/v1/namespaces/" + name, CancellationToken.None);

        Assert.Equal(name, (string?)response.ParseObject()!["metadata"]!["name"]);
    }
}
