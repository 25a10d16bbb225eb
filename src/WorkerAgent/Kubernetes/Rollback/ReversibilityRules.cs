using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Refuses the requests that restoring a saved object cannot undo. The checks throw <see cref="KubernetesRefusalException"/>.</summary>
internal static class ReversibilityRules
{
    /// <summary>Checks what the request's verb and resource alone reveal.</summary>
    internal static void CheckRequest(KubernetesRequestInfo request) => ThrowIfIrreversible(request, request switch
    {
        { IsConnect: true } => "Cavra cannot track changes made over a connection to a container or service",
        { IsResourceRequest: false } => "the request does not change a Kubernetes object",
        { Subresource: "eviction" } => "an evicted pod cannot be restored",
        { Subresource: not ("" or "scale") } => $"changes through the {request.Subresource} subresource cannot be undone",
        // A single object may be missing or a Helm hook, so CheckChange decides on it.
        { Verb: "deletecollection" } => ExplainDeletion(request),
        _ => null,
    });

    /// <summary>Checks the effect of a request on one object.</summary>
    internal static void CheckChange(KubernetesRequestInfo request, ObjectChange change)
    {
        ThrowIfIrreversible(request, KubernetesRequestParser.IsAllowedInPath(change.Name) ? null
            : "the object's name contains a character that must be percent-encoded in a URL");
        if (change.Before is not { } before || IsDisposableHook(change))
            return;
        var after = change.After;
        ThrowIfIrreversible(request, true switch
        {
            _ when before["metadata"]?["deletionTimestamp"] is not null => "the object is already being deleted",
            _ when change.IsDeletion => ExplainDeletion(request),
            _ when after is null || request.Group is not ("" or "apps") => null,
            _ when (bool?)after["immutable"] == true && (bool?)before["immutable"] != true => "an object cannot be restored after it is made immutable",
            _ when request.Resource == "persistentvolumeclaims" && !JsonNode.DeepEquals(before["spec"]?["resources"], after["spec"]?["resources"]) =>
                "an expanded volume cannot be shrunk",
            _ => null,
        });
    }

    /// <summary>
    /// Returns whether a change deletes the job or pod of a Helm hook. Helm replaces these on every release, and restoring one would run the
    /// hook again, so they are not saved.
    /// </summary>
    internal static bool IsDisposableHook(ObjectChange change) => change is { IsDeletion: true, Address.QualifiedResource: "jobs.batch" or "pods" }
        && change.Before?["metadata"]?["annotations"]?["helm.sh/hook"] is not null;

    /// <summary>Returns why a deleted dependent could not be restored, or null if it can.</summary>
    internal static string? ExplainLoss(Dependent dependent) =>
        dependent.IsAccountToken ? "its token does not work for a recreated service account" : ExplainDeletion(dependent.Address);

    internal static KubernetesRefusalException CreateRefusal(KubernetesRequestInfo request, string reason) => new(
        $"'rollback: auto' cannot undo '{request}': {reason}. Make this change in a step that has 'irreversible: true' or its own rollback command")
    {
        Loss = reason,
    };

    /// <summary>Returns whether deleting a created object could destroy data that was stored in it later.</summary>
    internal static bool CanHoldData(KubernetesRequestInfo address, JsonObject? created) =>
        (address.Resource is not ("pods" or "jobs" or "nodes") && ExplainDeletion(address) is not null)
        || created.FindText("spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") == "Delete";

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
            throw CreateRefusal(request, reason);
    }
}
