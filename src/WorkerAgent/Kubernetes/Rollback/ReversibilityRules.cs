using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Refuses the requests that restoring a saved object cannot undo. Every method throws <see cref="KubernetesRefusalException"/>.</summary>
internal static class ReversibilityRules
{
    /// <summary>Checks what the request's verb and resource alone reveal.</summary>
    internal static void CheckRequest(KubernetesRequestInfo request) => ThrowIfIrreversible(request, request switch
    {
        { IsConnect: true } => "Cavra cannot track changes made over a connection to a container or service",
        { IsResourceRequest: false } => "the request does not change a Kubernetes object",
        { Subresource: "eviction" } => "an evicted pod cannot be restored",
        { Subresource: not ("" or "scale") } => $"changes through the {request.Subresource} subresource cannot be undone",
        { Verb: "delete" or "deletecollection" } => ExplainDeletion(request),
        _ => null,
    });

    /// <summary>Checks the effect of a request on one object.</summary>
    internal static void CheckChange(KubernetesRequestInfo request, ObjectChange change)
    {
        ThrowIfIrreversible(request, KubernetesRequestParser.IsAllowedInPath(change.Name) ? null
            : "the object's name contains a character that must be percent-encoded in a URL");
        if (change.Before is not { } before)
            return;
        var after = change.After;
        var retention = (request.Group, request.Resource) is ("apps", "statefulsets") ? before["spec"]?["persistentVolumeClaimRetentionPolicy"] : null;
        ThrowIfIrreversible(request, true switch
        {
            _ when before["metadata"]?["deletionTimestamp"] is not null => "the object is already being deleted",
            _ when change.IsDeletion => (string?)retention?["whenDeleted"] == "Delete" ? "deleting this StatefulSet also deletes its volumes" : null,
            _ when after is null || request.Group is not ("" or "apps") => null,
            _ when (string?)retention?["whenScaled"] == "Delete" && (int?)after["spec"]?["replicas"] < (int?)before["spec"]?["replicas"] =>
                "scaling down this StatefulSet also deletes volumes",
            _ when (bool?)after["immutable"] == true && (bool?)before["immutable"] != true => "an object cannot be restored after it is made immutable",
            _ when request.Resource == "persistentvolumeclaims" && !JsonNode.DeepEquals(before["spec"]?["resources"], after["spec"]?["resources"]) =>
                "an expanded volume cannot be shrunk",
            _ => null,
        });
    }

    private static string? ExplainDeletion(KubernetesRequestInfo request) => (request.Group, request.Resource) switch
    {
        ("", "namespaces") or ("project.openshift.io", "projects") => "deleting a namespace also deletes everything in it",
        ("apiextensions.k8s.io", "customresourcedefinitions") => "deleting a custom resource definition also deletes all of its objects",
        ("", "persistentvolumes" or "persistentvolumeclaims") or ("snapshot.storage.k8s.io", "volumesnapshots" or "volumesnapshotcontents") =>
            "the data of a deleted volume or snapshot cannot be restored",
        ("", "pods") => "a deleted pod cannot be restored",
        ("", "nodes") => "deleting a node also deletes its pods",
        ("batch", "jobs") => "recreating a deleted job would run it again",
        _ => null,
    };

    private static void ThrowIfIrreversible(KubernetesRequestInfo request, string? reason)
    {
        if (reason is not null)
            throw new KubernetesRefusalException(
                $"'rollback: auto' cannot undo '{request}': {reason}. Make this change in a step that has 'irreversible: true' or its own rollback command");
    }
}
