using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

public sealed class KubernetesAuditTrailTests
{
    [Theory]
    [InlineData(200, false)]
    [InlineData(403, false)]
    [InlineData(502, true)]
    [InlineData(504, true)]
    public async Task RecordResponse_GatewayError_LeavesTheOutcomeUnknown(int statusCode, bool isUnknown)
    {
        var trail = new KubernetesAuditTrail(_ => Task.FromResult(true));

        await trail.RecordRequestAsync("id", KubernetesRequestParser.Parse("DELETE", "/api/v1/namespaces/shop/pods/web"));
        await trail.RecordResponseAsync("id", statusCode, null);

        (trail.UnansweredRequest is not null).ShouldBe(isUnknown);
    }
}
