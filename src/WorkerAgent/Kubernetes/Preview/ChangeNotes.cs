using System.Text.Json.Nodes;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Adds to a preview what an undo cannot bring back, and which controller may revert a change.</summary>
internal sealed class ChangeNotes(KubernetesApiClient client)
{
    private const string OwnEviction = "Warning: this pod runs the command, so the drain would wait for itself. "
        + "Add --pod-selector 'app.kubernetes.io/name!=cavra-worker'.\n";

    private readonly Dictionary<string, List<JsonObject>> _autoscalersByNamespace = new(StringComparer.Ordinal);

    internal FindingsCollector Findings { get; } = new();

    /// <summary>How many of the deleted objects are pods that have already ended.</summary>
    internal int EndedPodCount { get; private set; }

    /// <summary>Returns the notes for a typed command or a change with an offered undo. Otherwise, returns null.</summary>
    internal static ChangeNotes? ForPreview(StepExecution preview, KubernetesSession session)
    {
        var change = preview.PreviewedStep ?? preview.Planned!.FindPreviewed(preview.LaterSteps);
        return session.Cluster.IsTyped || change?.OfferedUndo is not null ? new(session.Client) : null;
    }

    internal string DescribeCreation(KubernetesRequestInfo request, JsonObject created)
    {
        var change = new ObjectChange(request.CollectionPath, created.FindText("metadata", "name") ?? "", null, created) { IsOffered = true };
        Findings.Add(change);
        if (change.IsKept)
            return "  (an undo keeps it, unless its requester selects it)\n";
        return request.QualifiedResource == "jobs.batch" ? "  (no undo takes back the work of a job)\n" : "";
    }

    internal async Task<string> DescribeUpdateAsync(
        KubernetesRequestInfo request, JsonObject? before, JsonObject after, CancellationToken cancellationToken)
    {
        if (before is null || ObjectComparer.AreEquivalent(before, after))
            return "";
        var whole = request.Subresource == "scale" ? await ReadAsync(request.ObjectPath!, cancellationToken) : before;
        var text = DescribeLoss(request, new(request.CollectionPath, request.Name, before, after)) + DescribeManager(whole);
        if (JsonNode.DeepEquals(before.Find("spec", "replicas"), after.Find("spec", "replicas")))
            return text;
        var autoscaler = await FindAutoscalerAsync(request, whole.FindText("kind"), cancellationToken);
        return autoscaler is null ? text : text + $"Warning: the autoscaler {autoscaler} manages the replicas, and may change them back.\n";
    }

    /// <param name="name">The deleted or evicted object, which the request for a collection does not name.</param>
    internal async Task<string> DescribeDeletionAsync(KubernetesRequestInfo request, string name, CancellationToken cancellationToken)
    {
        var change = new ObjectChange(request.CollectionPath, name, [], null) { IsDeletion = true };
        if (request.Subresource == "eviction")
        {
            // A drain lists many pods, and its approval already gives this reason once.
            DescribeLoss(request, change);
            return name == Environment.MachineName && ServiceCommands.DetectPlatform() == ServiceCommands.Kubernetes ? OwnEviction : "";
        }

        var before = await ReadAsync(change.Path, cancellationToken);
        var loss = DescribeLoss(request, change with { Before = before ?? [] });
        if (request.QualifiedResource != "pods" || !EndedPodGuard.HasEnded(before))
            return loss + DescribeManager(before);

        EndedPodCount++;
        return $"  (it has ended: {before.FindText("status", "phase")})\n";
    }

    private static string DescribeManager(JsonObject? item)
    {
        var keys = item.FindFields("metadata", "labels").Concat(item.FindFields("metadata", "annotations")).Select(field => field.Key).ToList();
        var managers = (item.Find("metadata", "managedFields") as JsonArray ?? []).Select(entry => entry.FindText("manager")).ToList();
        if (keys.Exists(key => key is "argocd.argoproj.io/tracking-id" or "argocd.argoproj.io/instance") || managers.Contains("argocd-controller"))
            return "Warning: Argo CD manages this object, and may revert the change.\n";
        return keys.Exists(key => key is "kustomize.toolkit.fluxcd.io/name" or "helm.toolkit.fluxcd.io/name")
            ? "Warning: Flux manages this object, and may revert the change.\n"
            : "";
    }

    private string DescribeLoss(KubernetesRequestInfo request, ObjectChange change)
    {
        try
        {
            ReversibilityRules.CheckRequest(request);
            ReversibilityRules.CheckChange(request, change);
            Findings.Add(change);
            return "";
        }
        catch (KubernetesRefusalException error) when (error.Loss is { } loss)
        {
            Findings.AddLoss(loss);
            return $"  (no undo: {loss})\n";
        }
    }

    private async Task<string?> FindAutoscalerAsync(KubernetesRequestInfo request, string? kind, CancellationToken cancellationToken)
    {
        if (request.Namespace.Length == 0)
            return null;
        if (!_autoscalersByNamespace.TryGetValue(request.Namespace, out var autoscalers))
        {
            var list = await ReadAsync($"/apis/autoscaling/v1/namespaces/{request.Namespace}/horizontalpodautoscalers", cancellationToken);
            _autoscalersByNamespace[request.Namespace] = autoscalers = [.. list?.EnumerateObjects() ?? []];
        }

        return autoscalers
            .Find(item => item.FindText("spec", "scaleTargetRef", "name") == request.Name && item.FindText("spec", "scaleTargetRef", "kind") == kind)
            .FindText("metadata", "name");
    }

    private async Task<JsonObject?> ReadAsync(string path, CancellationToken cancellationToken) =>
        await client.GetAsync(path, cancellationToken) is { IsSuccess: true } response ? response.ParseObject() : null;
}
