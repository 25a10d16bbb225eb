using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Kubernetes;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

/// <summary>The endpoints for Kubernetes clusters (docs/guides/databases-and-clusters.md).</summary>
internal sealed class KubeClusterEndpoints(
    IRegistryDirectory<KubernetesCluster> directory, KubeClusterEditor editor, EnvironmentAuthorizer scope, CreateSessionHandler sessions,
    AccessMapProvider access)
{
    private const string CheckCommand = "kubectl version\nkubectl auth whoami\nkubectl auth can-i --list";
    private const int MaxTicketIdLength = 200;

    private static readonly TargetRouteOptions<KubernetesCluster> Routes =
        new("/api/v1/kube-clusters", "Kubernetes cluster", "KubernetesClusterRequest")
        {
            BodyExample = """{"environment":"dev","worker_account":true,"namespaces":["shop"],"labels":{"region":"eu"}}""",
            PutErrorCodes =
            [
                ApiError.VersionConflict, ApiError.KubeClustersFull, ApiError.UnknownCredential, ApiError.CredentialScope,
            ],
            DeleteRemark = "Its credential is not deleted",
        };

    private readonly TargetEndpoints<KubernetesCluster> _targets = new(Routes, editor, directory, scope, access);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = _targets.Map(routes);
        group.MapPost("/{id}/check", StartCheckAsync, new RouteDoc(
            "Test the connection to a Kubernetes cluster. Starts a read-only run that reports the Kubernetes version, the user that Cavra "
                + "connects as, and that user's permissions")
        {
            Status = 201,
            ResponseType = typeof(SessionView),
            Body = new("KubernetesClusterCheck", static body => ReadTicket(body)),
            BodyExample = """{"ticket_id":"OPS-12"}""",
            ErrorCodes = [ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.UnknownCredential, ApiError.CredentialScope],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static string ReadTicket(JsonBody body) =>
        body.ReadName("ticket_id", "The ticket to record the run under (default: KUBE-CHECK)", MaxTicketIdLength) ?? "KUBE-CHECK";

    /// <summary>Checks a cluster with an ordinary run, because only a worker has the network path and the credential that steps use.</summary>
    private async Task StartCheckAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var ticket = ReadTicket(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        if (await _targets.Finder.FindOrWriteProblemAsync(context) is not { } cluster) return;
        var request = new PlanRequest
        {
            Actor = AuthenticatedCaller.GetActorWithIpAddress(context),
            TicketId = ticket,
            EnvironmentProfile = EnvironmentProfileCatalog.GetAdHocProfile(cluster.Environment),
            Command = new AdHocCommand(CheckCommand) { Cluster = cluster.Name, Timeout = "1m" },
        };
        var origin = CreateSessionHandler.CreateOrigin(request.Actor, $"Check the connection to the Kubernetes cluster {cluster.Name}");
        await sessions.StartSessionAsync(context, new SessionStartRequest(request) { Origin = origin }, null);
    }
}
