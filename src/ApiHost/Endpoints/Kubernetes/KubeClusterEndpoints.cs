using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Kubernetes;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

/// <summary>The endpoints for Kubernetes clusters (docs/guides/kubernetes-clusters.md). Only admins can change clusters.</summary>
internal sealed class KubeClusterEndpoints(
    IRegistryDirectory<KubernetesCluster> directory, KubeClusterEditor editor, EnvironmentAuthorizer scope, CreateSessionHandler sessions)
{
    private const string CheckCommand = "kubectl version\nkubectl auth whoami\nkubectl auth can-i --list";
    private const int MaxTicketIdLength = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/kube-clusters").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapGet("", ListClustersAsync, new RouteDoc("List Kubernetes clusters, sorted by name")
        {
            ResponseType = typeof(Page<KubernetesCluster>),
            QueryParameters =
            [
                new("environment", "Filter by environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
                .. QueryParameterDoc.PagingParameters,
            ],
        });
        group.MapGet("/{id}", GetClusterAsync, new RouteDoc("Get a Kubernetes cluster") { ResponseType = typeof(KubernetesCluster) });
        group.MapPut("/{id}", PutClusterAsync, new RouteDoc("Create or replace a Kubernetes cluster")
        {
            ResponseType = typeof(KubernetesCluster),
            Body = new("KubernetesClusterRequest", static body => KubeClusterRequestReader.Read("", body)),
            BodyExample = """{"environment":"dev","worker_account":true,"namespaces":["shop"],"labels":{"region":"eu"}}""",
            ErrorCodes =
                [ApiError.VersionConflict, ApiError.KubeClustersFull, ApiError.UnknownCredential, ApiError.CredentialScope,
                    ApiError.ClusterUpgrading],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.MapDelete("/{id}", DeleteClusterAsync, new RouteDoc("Delete a Kubernetes cluster. Its credential is not deleted")
        {
            ResponseType = typeof(KubernetesCluster),
            ErrorCodes = [ApiError.VersionConflict],
        }).RequireAuthorization(AccessPolicies.Admin);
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

    private async Task ListClustersAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (environment, limit, cursor) = (query.GetEnum<TargetEnvironment>("environment"), query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var readable = scope.GetReadableEnvironments(actor);
        var clusters = directory.GetItems(actor.Tenant).Values
            .Where(c => readable.Contains(c.Environment) && (environment is null || c.Environment == environment));
        await PaginationHelper.WritePageAsync(context, () => Task.FromResult(PaginationHelper.CreatePage(clusters, c => c.Name, limit, cursor)));
    }

    private async Task GetClusterAsync(HttpContext context)
    {
        await NamedResourceHelper.RefreshIfMissingAsync(context, directory);
        var cluster = FindCluster(context);
        if (cluster is null || !await scope.RejectIfOutOfScopeAsync(context, cluster.Environment))
            await NamedResourceHelper.WriteItemOrNotFoundAsync(context, cluster, "cluster");
    }

    private async Task PutClusterAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (cluster, version) = KubeClusterRequestReader.Read(NamedResourceHelper.GetResourceName(context), body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        await NamedResourceHelper.WriteEditResultAsync(
            context, await editor.PutClusterAsync(cluster, NamedResourceHelper.GetAuthor(context, version)));
    }

    private async Task DeleteClusterAsync(HttpContext context) => await NamedResourceHelper.WriteEditResultAsync(
        context, await editor.RemoveClusterAsync(NamedResourceHelper.GetResourceName(context), NamedResourceHelper.GetAuthor(context)));

    /// <summary>Checks a cluster with an ordinary run, because only a worker has the network path and the credential that steps use.</summary>
    private async Task StartCheckAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var ticket = ReadTicket(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        await directory.RefreshAsync(context.RequestAborted);
        if (FindCluster(context) is not { } cluster)
        {
            await NamedResourceHelper.WriteNotFoundAsync(context, "cluster");
            return;
        }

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

    private async Task<long?> GetCurrentVersionAsync(HttpContext context)
    {
        await directory.RefreshAsync(context.RequestAborted);
        return FindCluster(context)?.Version;
    }

    private KubernetesCluster? FindCluster(HttpContext context) =>
        directory.GetItems(AuthenticatedCaller.FromContext(context).Actor.Tenant).GetValueOrDefault(NamedResourceHelper.GetResourceName(context));
}
