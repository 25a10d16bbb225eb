using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>Asks the API server what a step's identity is allowed to do.</summary>
internal sealed class PermissionChecker(KubernetesApiClient client)
{
    private const string Reviews = "/apis/authorization.k8s.io/v1/";

    internal static string FormatRefusal(string action, string cluster) =>
        $"the cluster's RBAC rules do not let Cavra {action}. An admin can bind a role that allows it. To see the permissions: cavra kube check {cluster}";

    /// <summary>Returns null if the API server gives no answer.</summary>
    internal async Task<bool?> IsAllowedAsync(KubernetesRequestInfo request, CancellationToken cancellationToken)
    {
        var attributes = new JsonObject
        {
            ["verb"] = request.Verb,
            ["group"] = request.Group,
            ["resource"] = request.Resource,
            ["subresource"] = request.Subresource,
            ["namespace"] = request.Namespace,
            ["name"] = request.Name,
        };
        var status = await ReviewAsync("selfsubjectaccessreviews", new() { ["resourceAttributes"] = attributes }, cancellationToken);
        return status is null ? null : status["allowed"]?.GetValueKind() == JsonValueKind.True;
    }

    /// <summary>Returns true only if no pod of the namespace can be entered.</summary>
    internal async Task<bool> IsExecForbiddenAsync(string namespaceName, CancellationToken cancellationToken)
    {
        // kubectl sends GET for a WebSocket, and POST otherwise.
        var request = KubernetesRequestParser.Parse("POST", "/api/v1/namespaces/any/pods/any/exec") with { Namespace = namespaceName, Name = "" };
        foreach (var verb in (string[])["create", "get"])
        {
            if (await IsAllowedAsync(request with { Verb = verb }, cancellationToken) != false)
                return false;
        }

        // A role can name single pods.
        var status = await ReviewAsync("selfsubjectrulesreviews", new() { ["namespace"] = namespaceName }, cancellationToken);
        return status.Find("resourceRules") is JsonArray rules && !rules.Any(rule => rule.Find("resourceNames") is JsonArray
            && rule.Find("resources") is JsonArray resources
            && resources.Any(resource => $"{resource}" is "pods/exec" or "*/exec" or "*"));
    }

    private async Task<JsonNode?> ReviewAsync(string resource, JsonObject spec, CancellationToken cancellationToken)
    {
        try
        {
            var request = KubernetesRequest.Create(HttpMethod.Post, Reviews + resource, new JsonObject { ["spec"] = spec });
            return await client.SendAsync(request, cancellationToken) is { IsSuccess: true } response ? response.ParseObject().Find("status") : null;
        }
        catch (KubernetesConnectionException)
        {
            return null;
        }
    }
}
