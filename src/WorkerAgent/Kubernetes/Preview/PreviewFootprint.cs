using System.Collections.Concurrent;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Collects where a dry run reads and writes. The real command may write to an object that its dry run only reads.</summary>
internal sealed class PreviewFootprint
{
    private readonly ConcurrentDictionary<string, bool> _namespaces = new(StringComparer.Ordinal);
    private bool _isClusterWide;

    /// <summary>Whether the command has read a type whose objects come and go as a workload changes.</summary>
    internal bool HasReadReplicas { get; private set; }

    /// <summary>Whether it has read any type whose objects a built-in controller creates.</summary>
    internal bool HasReadGeneratedObjects { get; private set; }

    /// <summary>The namespaces in order, or the default if the command may change anything in the cluster.</summary>
    internal ImmutableArray<string> Namespaces => _isClusterWide || _namespaces.Count is 0 or > ChangeFindings.MaxNamespaces
        ? default
        : [.. _namespaces.Keys.Order(StringComparer.Ordinal)];

    internal void Add(KubernetesRequestInfo request)
    {
        // Clients list the definitions only to validate their manifests.
        if (request is { IsResourceRequest: false } or { IsSelfReview: true } or { Verb: "list", QualifiedResource: PretendedTypes.DefinitionResource })
            return;

        // kubectl reads the namespace of each missing object, to word its error.
        if (KubernetesCluster.IsValidNamespace(request.Namespace) && request is not { IsNamespaceObject: true, IsMutating: true })
            _namespaces[request.Namespace] = true;
        else
            _isClusterWide = true;

        HasReadReplicas |= request.QualifiedResource is "pods" or "replicasets.apps" or "controllerrevisions.apps";
        HasReadGeneratedObjects |= HasReadReplicas || request.Resource is "persistentvolumeclaims" or "persistentvolumes" or "endpoints" or "endpointslices";
    }
}
