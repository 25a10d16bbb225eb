using System.Text.Json.Nodes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>
/// Stands in for the scheduler and the kubelets of the demo cluster, so that rollouts and drains finish. It assigns pods to nodes, reports
/// their status and completes their deletion. No container runs.
/// </summary>
internal sealed class SimulatedNodes(DemoKubeClient api)
{
    /// <summary>A pod with this image tag never becomes ready, so that users can try a failed rollout.</summary>
    private const string BrokenTag = ":broken";

    internal async Task RegisterAsync(CancellationToken cancellationToken)
    {
        foreach (var name in (string[])["node-1", "node-2"])
        {
            await api.SendAsync(HttpMethod.Post, "/api/v1/nodes", $$$"""
                {"metadata": {"name": "{{{name}}}"},
                 "status": {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": {"kubeletVersion": "simulated"} } }
                """, cancellationToken);
        }
    }

    /// <summary>Advances each pod by one stage, and returns the number of pods that are running.</summary>
    internal async Task<int> UpdatePodsAsync(CancellationToken cancellationToken)
    {
        var pods = await api.ListAsync("/api/v1/pods", cancellationToken);
        foreach (var pod in pods)
        {
            var path = $"/api/v1/namespaces/{pod["metadata"]!["namespace"]}/pods/{pod["metadata"]!["name"]}";
            if (pod["metadata"]!["deletionTimestamp"] is not null)
                await api.SendAsync(HttpMethod.Delete, path + "?gracePeriodSeconds=0", null, cancellationToken);
            else if (pod["status"]?["containerStatuses"] is null && (GetNodeName(pod) is not null || await TryScheduleAsync(pod, path, pods, cancellationToken)))
                await api.SendAsync(HttpMethod.Patch, path + "/status", CreateStatus(pod).ToJsonString(), cancellationToken);
        }

        return pods.Count(pod => pod["status"]?["phase"]?.ToString() == "Running");
    }

    private static string? GetNodeName(JsonNode pod) => pod["spec"]!["nodeName"]?.ToString();

    private static bool IsBroken(JsonNode? container) => container!["image"]!.ToString().EndsWith(BrokenTag, StringComparison.Ordinal);

    private static JsonObject CreateStatus(JsonNode pod)
    {
        var containers = pod["spec"]!["containers"]!.AsArray();
        var isReady = !containers.Any(IsBroken);
        var now = WireTimeFormatter.FormatTimestamp(TimeProvider.System.GetUtcNow());
        var statuses = containers.Select(container => new JsonObject
        {
            ["name"] = container!["name"]!.ToString(),
            ["image"] = container["image"]!.ToString(),
            ["ready"] = !IsBroken(container),
            ["state"] = JsonNode.Parse(IsBroken(container) ? """{"waiting": {"reason": "ImagePullBackOff"}}""" : """{"running": {}}"""),
        });
        return new JsonObject
        {
            ["status"] = new JsonObject
            {
                ["phase"] = isReady ? "Running" : "Pending",
                ["conditions"] = new JsonArray(new JsonObject { ["type"] = "Ready", ["status"] = isReady ? "True" : "False", ["lastTransitionTime"] = now }),
                ["containerStatuses"] = new JsonArray([.. statuses]),
            },
        };
    }

    /// <summary>Assigns the pod to the schedulable node with the fewest pods.</summary>
    private async Task<bool> TryScheduleAsync(JsonNode pod, string path, List<JsonNode> pods, CancellationToken cancellationToken)
    {
        var nodes = await api.ListAsync("/api/v1/nodes?fieldSelector=spec.unschedulable%3Dfalse", cancellationToken);
        if (nodes.Select(node => node["metadata"]!["name"]!.ToString()).MinBy(name => pods.Count(other => GetNodeName(other) == name)) is not { } chosen)
            return false;
        pod["spec"]!["nodeName"] = chosen;
        return await api.SendAsync(HttpMethod.Post, path + "/binding",
            $$$"""{"metadata": {"name": "{{{pod["metadata"]!["name"]}}}"}, "target": {"name": "{{{chosen}}}"}}""", cancellationToken);
    }
}
