using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

internal enum PretendedState
{
    /// <summary>The cluster does not have the object yet, or has another one with its name.</summary>
    Created,
    Updated,
    Deleted,
}

/// <summary>An object as a dry run would leave it.</summary>
/// <param name="Response">The object, or null if it is deleted.</param>
internal sealed record PretendedObject(KubernetesRequestInfo Target, PretendedState State, KubernetesResponse? Response)
{
    internal string Path => Target.ObjectPath ?? Target.CollectionPath;

    /// <summary>Whether an operator, a job or a cascade can change any other object in response.</summary>
    internal bool HasUnknownEffects => !KubernetesApiInspector.BuiltInGroups.Contains(Target.Group) || (State, Target.QualifiedResource)
        is (PretendedState.Created, "jobs.batch" or "pods") or (PretendedState.Deleted, "namespaces" or PretendedTypes.DefinitionResource);

    /// <summary>Returns whether a request that the API server rejects now may succeed after this change.</summary>
    internal bool MayRemove(KubernetesRequestInfo request, KubernetesResponse error)
    {
        if (HasUnknownEffects || Path == request.ObjectPath)
            return true;

        // A deletion can free a unique value, such as a Service's port.
        if (error.IsInvalid)
            return AffectsValidation || (State == PretendedState.Deleted && Target.QualifiedResource == request.QualifiedResource);

        return error.StatusCode is not (404 or 409);
    }

    private bool AffectsValidation => Target.Group is "admissionregistration.k8s.io" or "apiextensions.k8s.io" or "storage.k8s.io"
        || Target.QualifiedResource == "limitranges";
}
