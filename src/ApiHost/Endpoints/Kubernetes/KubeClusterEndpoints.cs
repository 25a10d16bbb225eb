using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

/// <summary>The endpoints for Kubernetes clusters (docs/guides/databases-and-clusters.md).</summary>
internal static class KubeClusterEndpoints
{
    private static readonly TargetRouteOptions Options = new("/api/v1/kube-clusters", "Kubernetes cluster", "KubernetesClusterRequest")
    {
        BodyExample = """{"environment":"dev","worker_account":true,"namespaces":["shop"],"labels":{"region":"eu"}}""",
        PutErrorCodes = [ApiError.VersionConflict, ApiError.KubeClustersFull, ApiError.UnknownCredential, ApiError.CredentialScope],
        DeleteRemark = "Its credential is not deleted",
    };

    public static void MapKubeClusterEndpoints(this IEndpointRouteBuilder routes)
    {
        var group = routes.GetOrCreateEndpoints<TargetEndpoints<KubernetesCluster>>().Map<TargetQuery<KubernetesCluster>>(routes, Options);
        group.MapPost("/{id}/check", CheckAsync)
            .WithSummary("Test the connection to a Kubernetes cluster. Starts a read-only run that reports the Kubernetes version, the user that Cavra "
                + "connects as, and that user's permissions")
            .WithRequestExample(TargetCheckRequest.Example)
            .WithStatus(201)
            .ProducesErrors(ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private static Task<ApiResult<SessionView>> CheckAsync(
        string id, KubernetesClusterCheck request, TargetEndpoints<KubernetesCluster> clusters, HttpContext context) =>
        clusters.StartCheckAsync(id, TargetCheck.ForCluster, request.TicketId, context);
}
