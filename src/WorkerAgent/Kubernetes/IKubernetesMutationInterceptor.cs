using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>
/// Runs around each mutating request that a step's access rules allow. Dry runs do not reach it. The proxy passes it one request at a
/// time. Either method can throw <see cref="KubernetesRefusalException"/> to refuse the request.
/// </summary>
internal interface IKubernetesMutationInterceptor
{
    /// <summary>Called before the proxy opens an <c>exec</c>, <c>attach</c>, <c>portforward</c> or <c>proxy</c> stream.</summary>
    void CheckConnect(KubernetesRequestInfo request);

    /// <summary>Handles a create, update, patch, delete or deletecollection request, and returns the response for the step.</summary>
    /// <param name="request">The request. The body of a DELETE is always JSON. Other bodies can also be Protobuf or YAML.</param>
    /// <param name="client">The step's client. Call its <see cref="KubernetesApiClient.SendAsync"/> to forward the request.</param>
    /// <param name="cancellationToken">Is not canceled when the step disconnects or exits, only after a grace period.</param>
    Task<KubernetesResponse> InterceptAsync(KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken);
}
